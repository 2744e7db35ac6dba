import { WireWriter } from "@hearth/columns/protobuf";
import type { StackFormat } from "@hearth/formats/output/stacks";

import { querier } from "../api/client.ts";
import { request } from "../api/http.ts";
import { ProfileWorker } from "../local-profile/profile-worker.ts";
import { selectionFields, type Selection } from "../selection/selection.ts";

export type SelectionFormat = StackFormat | "dot" | "pgo";

/**
 * Fetches a selection as a file. All formats include even the smallest functions, except DOT, whose
 * legend says what was left out.
 */
export async function fetchProfile(
  selection: Selection,
  format: SelectionFormat,
  signal: AbortSignal,
): Promise<Blob> {
  if (format === "dot") {
    const message = { ...selectionFields(selection), format: "PROFILE_FORMAT_DOT" } as const;
    const { dot } = await querier("selectMergeStacktraces", message, signal);
    if (!dot) throw new Error("There are no samples.");
    return new Blob([dot]);
  }
  if (format === "pgo") {
    // Unlike the RPC, this route fails if Go cannot use the profile for optimization (PGO).
    const { labelSelector: selector, start, end } = selectionFields(selection);
    const query = new URLSearchParams({ selector, from: String(start), until: String(end) });
    return await (await request(`api/v1/pgo?${query.toString()}`, { signal })).blob();
  }
  const response = await request("querier.v1.QuerierService/SelectMergeProfile", {
    method: "POST",
    headers: { "Content-Type": "application/proto" },
    body: encodeRequest(selection),
    signal,
  });
  const pprof = await response.blob();
  if (format === "pprof") return pprof;
  const worker = new ProfileWorker();
  try {
    await worker.run("open", pprof, { format: "pprof", isQueryResult: true });
    return await worker.run("write", 0, format);
  } finally {
    worker.stop();
  }
}

/** Encodes a `SelectMergeProfileRequest`. Only a binary request gets a pprof file in response. */
function encodeRequest(selection: Selection): Uint8Array<ArrayBuffer> {
  const { profileTypeID, labelSelector, start, end, profileIdSelector = [] } = selectionFields(selection);
  const out = new WireWriter();
  out.bytes(1, new TextEncoder().encode(profileTypeID));
  out.bytes(2, new TextEncoder().encode(labelSelector));
  out.number(3, start);
  out.number(4, end);
  for (const id of profileIdSelector) out.bytes(7, new TextEncoder().encode(id));
  return out.finish();
}
