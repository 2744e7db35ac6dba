import { blindSpotOf } from "@hearth/findings/blind-spot";
import type { VNode } from "preact";

/** Explains why the chart of this type cannot rule out a leak. */
export function BlindSpotNote({ typeId }: { readonly typeId: string }): VNode {
  return <p class="quiet">{blindSpotOf(typeId)}</p>;
}
