import { describe, expect, it } from "@jest/globals";
import type { RangeReader } from "@hearth/block";
import { DataLossError, NotFoundError, storageFailure, UnavailableError } from "@hearth/errors";
import { AllowedOmissions, type InvokeResponse } from "@hearth/proto/hearth/query/v1";
import { TimeSlicer } from "@hearth/runtime";
import { ManualClock, type RowSketch } from "@hearth/testing";
import { mergedTo, PPROF, segment, type StoredBlock, TREE } from "../../../test/support/query-blocks.ts";
import { contentOf } from "../../../test/support/read-reports.ts";
import { executeLeaf } from "../../execute-leaf.ts";
import { KnownFaults } from "./known-faults.ts";
import type { LeafQuery } from "../leaf-request.ts";
import { SectionCache } from "./section-cache.ts";
import { SharedTables } from "../stacks/shared-tables.ts";
import { queryOf, requestOf } from "../../../test/support/leaf-requests.ts";

const never = new AbortController().signal;
const { NONE, CORRUPT, CORRUPT_OR_MISSING } = AllowedOmissions;
const ONE_STEP = { stepMs: 10n ** 13n };
const SERIES = queryOf("timeSeries", ONE_STEP);
const QUERIES: readonly LeafQuery[] = [
  queryOf("labelNames"),
  queryOf("labelValues", { name: "service_name" }),
  queryOf("series", { labelNames: [] }),
  SERIES,
  queryOf("timeSeries", { ...ONE_STEP, callSite: ["main"] }),
  TREE,
  queryOf("tree", { selector: { callSite: ["main"] } }),
  PPROF,
];

function row(service: string, id: number): RowSketch {
  const labels = { service_name: service, __profile_type__: "cpu" };
  return { labels, timeMs: 1_700_000_000_000 + id, id, samples: [[`main;${service}`, BigInt(id)]] };
}

/** A test backend that lets tests modify or remove block objects between queries. */
class Backend {
  readonly clock = new ManualClock();
  readonly blocks: readonly StoredBlock[];
  readonly objects: Map<string, Uint8Array>;
  reads = 0;
  /**
   * A hook for corrupting reads. It returns the bytes to deliver in place of the real data, or
   * undefined to leave the read alone.
   */
  disturb: (offset: number, length: number) => Uint8Array | undefined = () => undefined;
  readonly #faults = new KnownFaults(this.clock);

  constructor(blocks: readonly StoredBlock[]) {
    this.blocks = blocks;
    this.objects = new Map(blocks.map(({ meta, bytes }) => [meta.id, bytes]));
  }

  runQueries(
    allowedOmissions: AllowedOmissions,
    queries: readonly LeafQuery[] = QUERIES,
  ): Promise<InvokeResponse> {
    const openBlock = ({ id }: { id: string }): RangeReader => ({
      read: async (offset, length) => {
        this.reads++;
        const object = this.objects.get(id);
        if (!object) throw new NotFoundError(`object not found: ${id}`);
        if (offset + length > object.length) throw new DataLossError("object ends before the range");
        return this.disturb(offset, length) ?? object.slice(offset, offset + length);
      },
    });
    const deps = {
      cache: new SectionCache(0),
      tables: new SharedTables(),
      faults: this.#faults,
      slicer: new TimeSlicer(this.clock),
      openBlock,
    };
    const blocks = this.blocks.map(({ meta }) => meta);
    return executeLeaf(requestOf({ endMs: 1e13, queries, blocks, allowedOmissions }), deps, never);
  }
}

const one = (): StoredBlock => segment([row("one", 1), row("two", 2)], 1);
const other = (): StoredBlock => segment([row("three", 3)], 2);
const contentsOf = ({ reports }: InvokeResponse): unknown[] => reports.map(contentOf);

describe("a corrupt block", () => {
  it.each<{ name: string; corrupt: (bytes: Uint8Array) => Uint8Array }>([
    { name: "full of zeros", corrupt: (bytes) => new Uint8Array(bytes.length) },
    { name: "that is truncated", corrupt: () => new Uint8Array(8) },
    { name: "replaced by another block", corrupt: () => segment([row("four", 4), row("five", 5)], 3).bytes },
  ])("$name loses only its own data and is reported", async ({ corrupt }) => {
    const backend = new Backend([one(), other()]);
    backend.objects.set(one().meta.id, corrupt(one().bytes));
    for (const query of QUERIES) {
      const result = await backend.runQueries(CORRUPT, [query]);
      expect(result.omissions).toMatchObject([
        { block: 0, dataset: 0, isMissing: false },
        { block: 0, dataset: 1, isMissing: false },
      ]);
    }
    const withoutIt = await new Backend([other()]).runQueries(NONE, [SERIES, TREE, PPROF]);
    expect(contentsOf(await backend.runQueries(CORRUPT, [SERIES, TREE, PPROF]))).toEqual(
      contentsOf(withoutIt),
    );
    await expect(backend.runQueries(NONE)).rejects.toThrow(DataLossError);
  });

  it.each([0, 2])("of level %i is read correctly or reported, whichever bit flips", async (level) => {
    const source = await mergedTo(level, [one(), segment([row("one", 7), row("two", 8)], 2)]);
    const [{ meta, bytes }] = source as [StoredBlock];
    const backendOf = (harmed: Uint8Array): Backend => new Backend([{ meta, bytes: harmed }]);
    const queries = [SERIES, TREE, PPROF];
    const whole = contentsOf(await backendOf(bytes).runQueries(NONE, queries));
    for (let at = 0; at < bytes.length; at += 97) {
      const harmed = bytes.slice();
      harmed[at]! ^= 1;
      const result = await backendOf(harmed).runQueries(CORRUPT, queries);
      const isRight = JSON.stringify(contentsOf(result), bigints) === JSON.stringify(whole, bigints);
      expect(isRight || result.omissions.length > 0).toBe(true);
    }
  });

  it("loses only the corrupt dataset", async () => {
    const backend = new Backend([one()]);
    const { meta, bytes } = one();
    const harmed = bytes.slice();
    harmed.fill(0, meta.datasets[0]!.offset, meta.datasets[0]!.offset + meta.datasets[0]!.sizeBytes);
    backend.objects.set(meta.id, harmed);
    const { reports, omissions } = await backend.runQueries(CORRUPT, [TREE]);
    expect(omissions.map(({ dataset }) => dataset)).toEqual([0]);
    expect(contentOf(reports[0]!)).toEqual(new Map([["main;two", 2n]]));
  });

  it("is read again before it counts as corrupt", async () => {
    const backend = new Backend([one()]);
    backend.disturb = (_, length) => (backend.reads === 1 ? new Uint8Array(length) : undefined);
    const result = await backend.runQueries(CORRUPT, [TREE]);
    expect(result.omissions).toEqual([]);
    expect(contentsOf(result)).toEqual(contentsOf(await new Backend([one()]).runQueries(NONE, [TREE])));
  });

  it("is not read for a while, but a restored object is found", async () => {
    const backend = new Backend([one()]);
    backend.objects.set(one().meta.id, new Uint8Array(8));
    await backend.runQueries(CORRUPT, [TREE]);
    const { reads } = backend;
    expect((await backend.runQueries(CORRUPT, [TREE])).omissions).toHaveLength(2);
    expect(backend.reads).toBe(reads);
    backend.objects.set(one().meta.id, one().bytes);
    await backend.clock.advance(15_000);
    expect((await backend.runQueries(CORRUPT, [TREE])).omissions).toEqual([]);
  });
});

describe("a missing object", () => {
  it("fails the leaf, unless fresh metadata still names the object", async () => {
    const backend = new Backend([one(), other()]);
    backend.objects.delete(one().meta.id);
    await expect(backend.runQueries(CORRUPT)).rejects.toThrow(NotFoundError);
    const missing = [
      { block: 0, dataset: 0, isMissing: true },
      { block: 0, dataset: 1, isMissing: true },
    ];
    expect((await backend.runQueries(CORRUPT_OR_MISSING)).omissions).toMatchObject(missing);
    expect((await backend.runQueries(CORRUPT)).omissions).toMatchObject(missing);
  });
});

describe("a storage failure", () => {
  it("does not count as corruption and fails the leaf", async () => {
    const backend = new Backend([one()]);
    backend.disturb = () => {
      throw new UnavailableError(storageFailure({ problem: "object storage failed: errno=EIO" }));
    };
    await expect(backend.runQueries(CORRUPT_OR_MISSING)).rejects.toThrow(UnavailableError);
  });
});

function bigints(_: string, value: unknown): unknown {
  if (typeof value === "bigint") return String(value);
  return value instanceof Map ? [...value].sort(([a], [b]) => (a < b ? -1 : 1)) : value;
}
