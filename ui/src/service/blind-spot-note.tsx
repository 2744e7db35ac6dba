import { blindSpotOf } from "@hearth/findings/blind-spot";
import type { VNode } from "preact";

/** Explains what memory this profile type misses, which is why its chart cannot rule out a leak. */
export function BlindSpotNote({ typeId }: { readonly typeId: string }): VNode {
  return <p class="quiet">{blindSpotOf(typeId)}</p>;
}
