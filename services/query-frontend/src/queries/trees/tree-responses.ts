import { type Clock, TimeSlicer } from "@hearth/runtime";

import type { QueryCall } from "../../query-frontend.ts";

/** The JSON text before and after an encoded flame graph or diff in the complete response. */
export const FLAME_GRAPH_WRAPPER = ['{"flamegraph":', "}"] as const;

/**
 * Builds the response for an encoded tree. For JSON clients we write the body ourselves, because
 * Connect's base64 encoder is fifty times slower than Node's.
 */
export async function treeResponse(
  tree: Uint8Array,
  { responseForm }: QueryCall,
  clock: Clock,
): Promise<{ readonly tree?: Uint8Array }> {
  if (responseForm.type !== "json" || tree.length === 0) return { tree };
  const slicer = new TimeSlicer(clock);
  const bytes = Buffer.from(tree.buffer, tree.byteOffset, tree.length);
  const json = Buffer.allocUnsafe('{"tree":""}'.length + 4 * Math.ceil(tree.length / 3));
  let end = json.write('{"tree":"');
  for (let at = 0; at < bytes.length; at += BASE64_SLICE_BYTES) {
    await slicer.yieldIfDue();
    end += json.write(bytes.toString("base64", at, at + BASE64_SLICE_BYTES), end, "latin1");
  }
  json.write('"}', end);
  responseForm.write(json);
  return {};
}

/**
 * The number of bytes to base64-encode at a time. It must be a multiple of three, so that only the
 * last slice ends in padding.
 */
const BASE64_SLICE_BYTES = 3 * 2 ** 18;
