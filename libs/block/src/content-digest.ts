/**
 * Tells whether two sets of blocks have the same profiles in a period, however they were merged. A
 * rebuild of the index needs that to know whether a rollup is still valid.
 *
 * Each segment contributes a hash of its ID to the hours in which it has profiles of a tenant, and a
 * merge adds up the contributions of its sources. So the sum for a period stays the same through any
 * merges, but not if a segment arrives late, or if a block is lost or expires. A merge that deletes
 * or sums rows scrambles the hashes of its output.
 *
 * The text has the first and last hour since the epoch, and the sum, all in base 36:
 *
 *     ahk2-ahk2:1x9zq04hmc,ahk2-ahk3:9t1c77ke2
 */
import { hash } from "node:crypto";
import { HOUR_MS } from "@hearth/runtime/time-units";

import type { TimeSpan } from "./block-kind.ts";
import type { BlockMeta } from "./block-meta.ts";

type Block = Pick<BlockMeta, "id" | "origin" | "datasets">;

const HASH_BYTES = 6;
const MODULUS = 2 ** (8 * HASH_BYTES);
/** A block with more spans of hours, as after a large import, gets no digest. */
const MAX_SPANS = 1_024;

/** Returns the digest of a tenant's profiles in a block. One that has none stands for itself. */
export function contentDigestOf({ id, origin, datasets }: Block, tenant: string): string {
  if (origin?.lineage?.digest) return origin.lineage.digest;
  const hourOf = (timeMs: number): string => Math.floor(timeMs / HOUR_MS).toString(36);
  const spans = datasets
    .filter((dataset) => dataset.tenant === tenant)
    .map(({ minTimeMs, maxTimeMs }) => `${hourOf(minTimeMs)}-${hourOf(maxTimeMs)}`);
  return textOf(new Map(spans.map((span) => [span, hashOf(`${id} ${span}`)])));
}

/**
 * Returns the digest of a merge's output, or an empty string if it would be too large.
 *
 * @param sources - the sources with their stored origins.
 * @param output.hasOtherRows - whether the merge has deleted or summed rows of the tenant.
 */
export function mergedDigest(
  sources: readonly Block[],
  output: { readonly id: string; readonly tenant: string; readonly hasOtherRows: boolean },
): string {
  const sums = new Map<string, number>();
  for (const source of sources) {
    for (const [span, sum] of entriesOf(contentDigestOf(source, output.tenant)))
      sums.set(span, output.hasOtherRows ? hashOf(`${output.id} ${span}`) : add(sums.get(span) ?? 0, sum));
  }
  return sums.size > MAX_SPANS ? "" : textOf(sums);
}

/** Returns the sum for a period of whole hours, from the digests of the blocks that overlap it. */
export function digestOfPeriod(digests: Iterable<string>, { startMs, endMs }: TimeSpan): number {
  let total = 0;
  for (const digest of digests) {
    for (const [span, sum] of entriesOf(digest)) {
      const [firstMs = 0, lastMs = 0] = span.split("-").map((hour) => parseInt(hour, 36) * HOUR_MS);
      if (firstMs < endMs && lastMs >= startMs) total = add(total, sum);
    }
  }
  return total;
}

function entriesOf(digest: string): [span: string, sum: number][] {
  return (digest === "" ? [] : digest.split(",")).map((entry) => {
    const [span = "", sum = ""] = entry.split(":");
    return [span, parseInt(sum, 36) || 0];
  });
}

function textOf(sums: ReadonlyMap<string, number>): string {
  return Array.from(sums, ([span, sum]) => `${span}:${sum.toString(36)}`)
    .sort()
    .join();
}

function hashOf(text: string): number {
  return hash("sha256", text, "buffer").readUIntBE(0, HASH_BYTES);
}

function add(a: number, b: number): number {
  return (a + b) % MODULUS;
}
