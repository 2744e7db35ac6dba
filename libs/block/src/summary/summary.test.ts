import { exactToBigInt, LARGEST } from "@hearth/columns";
import { ProfileMerger } from "@hearth/profile";
import { buildProfileColumns, stackOf } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { blockId, never, readerOf } from "../../test/support/merge-fixture.ts";
import { BlockWriter } from "../block-writer.ts";
import { fetchParts, fetchSections } from "../dataset-reader.ts";
import { MemoryPartSink } from "../part-sink.ts";
import { decodeSummary, nodeCountOf, type Summary, summaryParts } from "./read-summary.ts";
import { decodeSummaryHead } from "./summary-head.ts";

type Samples = readonly (readonly [string, bigint])[];

/** Stores each type's samples in two profiles, so that a summary pays. */
async function stored(types: Record<string, Samples>, firstPageNodes = 2) {
  const rows = Object.entries(types).flatMap(([type, samples]) =>
    [1, 2].map((id) => ({ labels: { __profile_type__: type }, timeMs: id, id, samples })),
  );
  const sink = new MemoryPartSink();
  const writer = new BlockWriter({ tenant: "t", shard: 1, level: 2, createdBy: "" }, sink, {
    firstPageNodes,
  });
  writer.addDataset("t", "shop", ProfileMerger.merge([buildProfileColumns(rows)]));
  const dataset = writer.finish(blockId(1)).datasets[0]!;
  const bytes = sink.build();
  const reader = readerOf(bytes);
  const sections = await fetchSections(dataset, ["summary"], { reader, block: "b" }, never);
  const head = decodeSummaryHead(sections.get("summary")!);
  const type = head.types[0]!;
  const parts = (pageCount: number) =>
    summaryParts(dataset, [head.frames, ...type.pages.slice(0, pageCount)], "b");
  const read = async (pageCount: number) =>
    decodeSummary(await fetchParts(parts(pageCount), reader, never), type, "b");
  return { bytes, head, pages: type.pages, parts, read };
}

function nodesOf({ symbols, self, hidden }: Summary) {
  return Array.from(symbols.stacktraces.parent, (_, node) => ({
    path: stackOf(symbols, node),
    self: exactToBigInt(self, node),
    hidden: hidden ? exactToBigInt(hidden, node) : 0n,
  }));
}

const anySamples = fc.array(
  fc.tuple(
    fc.array(fc.constantFrom("a", "b", "c", "a+a"), { maxLength: 5 }).map((frames) => frames.join(";")),
    fc.oneof(fc.constantFrom(3n, 6n, 3n * 2n ** 49n), fc.bigInt({ min: 1n, max: 2n ** 62n })),
  ),
  { minLength: 1, maxLength: 25 },
);

describe("a summary", () => {
  it("is the exact top of the tree after any number of pages, heaviest parents first", async () => {
    await fc.assert(
      fc.asyncProperty(anySamples, fc.integer({ min: 1, max: 6 }), async (samples, firstPageNodes) => {
        const sum = (accepts: (stack: string) => boolean): bigint => {
          const all = samples.reduce(
            (sum, [stack, value]) => sum + (accepts(stack.replaceAll("+", ";")) ? 2n * value : 0n),
            0n,
          );
          return all < LARGEST ? all : LARGEST;
        };
        const total = (path: string): bigint => sum((stack) => stack.startsWith(path));
        const { pages, read } = await stored({ cpu: samples }, firstPageNodes);
        for (let count = 1; count <= pages.length; count++) {
          const summary = await read(count);
          const nodes = nodesOf(summary);
          const cut = nodes.filter(({ hidden }) => hidden > 0n).map(({ path }) => path);
          const paths = new Set(nodes.map(({ path }) => path));
          expect(nodes).toEqual(
            Array.from(paths, (path) =>
              cut.includes(path)
                ? { path, self: 0n, hidden: total(path) }
                : { path, self: sum((stack) => stack === path), hidden: 0n },
            ),
          );
          expect(sum((stack) => !paths.has(stack) && !cut.some((path) => stack.startsWith(path)))).toBe(0n);
          expect(nodes).toHaveLength(nodeCountOf(pages.slice(0, count)));
          expect(summary.hidden === undefined).toBe(count === pages.length);
          const opened = Array.from(summary.symbols.stacktraces.parent, (node) =>
            Number(total(nodes[node]!.path)),
          );
          expect(Math.max(...cut.map((path) => Number(total(path))))).toBeLessThan(1.1 * Math.min(...opened));
        }
      }),
    );
  });

  it.each([
    { name: "multiples of each other", wall: 70n, pageLists: 1 },
    { name: "unrelated", wall: 71n, pageLists: 2 },
  ])("has $pageLists lists of pages for two types that are $name", async ({ wall, pageLists }) => {
    const { head } = await stored({
      cpu: [
        ["a", 3n],
        ["b", 7n],
      ],
      wall: [
        ["a", 30n],
        ["b", wall],
      ],
    });
    expect(new Set(head.types.map(({ pages }) => pages[0]!.offset)).size).toBe(pageLists);
  });

  it("reports a damaged page only to those who read it", async () => {
    const { bytes, parts, read } = await stored({ cpu: [["a;b;c;d", 1n]] });
    bytes[parts(2).at(-1)!.offset]! ^= 1;
    expect(nodesOf(await read(1)).at(-1)).toEqual({ path: "a;b", self: 0n, hidden: 2n });
    await expect(read(2)).rejects.toMatchObject({ name: "DataLossError" });
  });
});
