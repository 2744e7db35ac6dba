import { describe, expect, it } from "@jest/globals";
import { HOUR_MS } from "@hearth/runtime/time-units";
import type { BlockMeta, DatasetMeta } from "./block-meta.ts";
import { contentDigestOf, digestOfPeriod, mergedDigest } from "./content-digest.ts";

type Block = Pick<BlockMeta, "id" | "origin" | "datasets">;

function segment(id: string, ...hours: number[]): Block {
  const at = (hour: number) => ({ tenant: "acme", minTimeMs: hour * HOUR_MS, maxTimeMs: hour * HOUR_MS });
  return { id, datasets: hours.map(at) as DatasetMeta[] };
}

function merge(sources: Block[], hasOtherRows = false): Block {
  const id = `(${sources.map((source) => source.id).join()})`;
  const digest = mergedDigest(sources, { id, tenant: "acme", hasOtherRows });
  const lineage = { segments: "", oldestMs: 0, token: 0, digest };
  return {
    id,
    datasets: sources.flatMap(({ datasets }) => datasets),
    origin: { sources: [], outputCount: 1, lineage },
  };
}

const ofHourOne = (...blocks: Block[]): number =>
  digestOfPeriod(
    blocks.map((block) => contentDigestOf(block, "acme")),
    { startMs: HOUR_MS, endMs: 2 * HOUR_MS },
  );

describe("the digest of a period", () => {
  const [a, b] = [segment("a", 0, 1), segment("b", 1)];

  it("stays the same through merges, also with segments of other hours", () => {
    expect(ofHourOne(merge([merge([b, segment("c", 0, 2)]), a]))).toBe(ofHourOne(a, b));
  });

  it.each([
    { name: "a segment is added", blocks: [merge([a, b, segment("c", 1)])] },
    { name: "a segment is lost", blocks: [a] },
    { name: "rows are deleted or summed", blocks: [merge([merge([a], true), b])] },
  ])("changes if $name", ({ blocks }) => {
    expect(ofHourOne(...blocks)).not.toBe(ofHourOne(a, b));
  });

  it("is bounded in size, and then matches only the same block", () => {
    const wide = segment("wide", ...Array.from({ length: 2_000 }, (_, hour) => hour));
    expect(merge([wide]).origin?.lineage?.digest).toBe("");
    expect(ofHourOne(merge([wide]))).not.toBe(ofHourOne(wide));
  });
});
