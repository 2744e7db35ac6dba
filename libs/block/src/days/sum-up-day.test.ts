import { exactToBigInt } from "@hearth/columns";
import { ProfileMerger } from "@hearth/profile";
import { buildProfileColumns, type RowSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import { blockId, never, readerOf, sourceOf, type StoredBlock } from "../../test/support/merge-fixture.ts";
import { BlockWriter } from "../block-writer.ts";
import { fetchParts, fetchSections } from "../dataset-reader.ts";
import { MemoryPartSink } from "../part-sink.ts";
import { DAY_MS } from "./days.ts";
import { decodeSummary, summaryParts } from "../summary/read-summary.ts";
import { sumUpDay } from "./sum-up-day.ts";
import { decodeSummaryHead } from "../summary/summary-head.ts";

const MIDNIGHT_MS = 20_000 * DAY_MS;
const LIMITS = { least: { sizeBytes: 0, count: 2 }, memoryBytes: Infinity };

/** Three rows with the same stack, which is enough for a summary. Their total is `3 · value`. */
function rowsOf(block: number, type = "cpu", value = 1n): RowSketch[] {
  return [0, 1, 2].map((n) => ({
    id: 3 * block + n,
    timeMs: MIDNIGHT_MS + 10 * block + n,
    labels: { __profile_type__: type },
    samples: [[`main;step${block}`, value]],
  }));
}

function blockOf(rows: readonly RowSketch[], number: number): StoredBlock {
  const sink = new MemoryPartSink();
  const writer = new BlockWriter({ tenant: "acme", shard: 1, level: 3, createdBy: "" }, sink);
  const merger = new ProfileMerger();
  merger.add(buildProfileColumns(rows));
  writer.addDataset("acme", "shop", merger.build());
  return { meta: writer.finish(blockId(number)), bytes: sink.build() };
}

/** Returns, for each dataset of the summary, the covered blocks and the total of each type. */
async function sumsOf(blocks: readonly StoredBlock[], limits = LIMITS): Promise<string[]> {
  const input = { sources: blocks.map(sourceOf), entropy: new Uint8Array(10), ...limits };
  const day = await sumUpDay({ ...input, openSink: () => new MemoryPartSink() }, never);
  const reader = readerOf(day?.sink.build() ?? new Uint8Array());
  const texts = (day?.meta.datasets ?? []).map(async (dataset) => {
    const sections = await fetchSections(dataset, ["summary"], { reader, block: "" }, never);
    const { covers, frames, types } = decodeSummaryHead(sections.get("summary")!);
    const totals = types.map(async (type) => {
      const parts = await fetchParts(summaryParts(dataset, [frames, ...type.pages], ""), reader, never);
      const { self } = decodeSummary(parts, type, "");
      return `${type.profileType}=${[...self.low.keys()].reduce((sum, i) => sum + exactToBigInt(self, i), 0n)}`;
    });
    const positions = covers.map((id) => blocks.findIndex(({ meta }) => meta.id === id));
    return `${positions.join()}: ${(await Promise.all(totals)).join(" ")}`;
  });
  return Promise.all(texts);
}

describe("sumUpDay", () => {
  const four = (more: (block: number) => RowSketch[] = () => []): RowSketch[][] =>
    [0, 1, 2, 3].map((block) => [...rowsOf(block), ...more(block)]);
  const heap = (block: number, rowCount: number): RowSketch[] => rowsOf(block, "heap").slice(0, rowCount);

  it.each<{ name: string; rows: RowSketch[][]; limits?: Partial<typeof LIMITS>; want: string[] }>([
    { name: "adds up all datasets", rows: four(), want: ["0,1,2,3: cpu=12"] },
    {
      name: "keeps types apart that share their pages",
      rows: four((block) => rowsOf(block, "cpu:ns", 10n)),
      want: ["0,1,2,3: cpu=12 cpu:ns=120"],
    },
    {
      name: "keeps large values exact",
      rows: [0, 1].map((block) => rowsOf(block, "cpu", 2n ** 58n + 1n)),
      want: [`0,1: cpu=${6n * (2n ** 58n + 1n)}`],
    },
    {
      name: "leaves out both sides of a copy",
      rows: four((block) => (block === 2 ? [rowsOf(1)[2]!] : [])),
      want: ["0,3: cpu=6"],
    },
    {
      name: "leaves out what begins the day before",
      rows: four((block) => (block === 0 ? rowsOf(-1).map((row, id) => ({ ...row, id: 90 + id })) : [])),
      want: ["1,2,3: cpu=9"],
    },
    {
      name: "leaves out a dataset that lacks the summary of a type",
      rows: four((block) => heap(block, block === 1 ? 1 : 3)),
      want: ["0,2,3: cpu=9 heap=9"],
    },
    {
      name: "leaves out a type whose summary many lack",
      rows: four((block) => heap(block, block < 2 ? 1 : 3)),
      want: ["0,1,2,3: cpu=12"],
    },
    {
      name: "starts another sum when memory is full",
      rows: four(),
      limits: { memoryBytes: 3_850 },
      want: ["0,1: cpu=6", "2,3: cpu=6"],
    },
    { name: "writes nothing if no two fit", rows: four(), limits: { memoryBytes: 3_300 }, want: [] },
    {
      name: "writes nothing for small datasets",
      rows: four(),
      limits: { least: { sizeBytes: 1e6, count: 2 } },
      want: [],
    },
  ])("$name", async ({ rows, limits, want }) => {
    expect(await sumsOf(rows.map(blockOf), { ...LIMITS, ...limits })).toEqual(want);
  });

  it("names a damaged source", async () => {
    const blocks = four().map(blockOf);
    const { meta, bytes } = blocks[2]!;
    bytes[meta.datasets[0]!.sections.find(({ kind }) => kind === "sums")!.offset]! ^= 1;
    await expect(sumsOf(blocks)).rejects.toMatchObject({ faults: [{ block: meta.id, kind: "damaged" }] });
  });
});
