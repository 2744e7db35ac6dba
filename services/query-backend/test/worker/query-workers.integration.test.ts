import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { blockMetaToWire } from "@hearth/block";
import { blockObjectKey } from "@hearth/object-store";
import {
  AllowedOmissions,
  Encoding,
  type InvokeRequest,
  InvokeRequestSchema,
  type InvokeResponse,
} from "@hearth/proto/hearth/query/v1";
import { systemClock } from "@hearth/runtime";
import { noopLogger } from "@hearth/telemetry";
import { WorkerPool } from "@hearth/worker-pool";
import type * as tasks from "../support/guest-worker.ts";
import { corrupt, segment, type StoredBlock } from "../support/query-blocks.ts";
import { selfByPath } from "../support/read-reports.ts";
import { QueryWorkers } from "../../src/worker/query-workers.ts";

const never = new AbortController().signal;
const profileOf = (service: string, id: number) =>
  ({ labels: { service_name: service }, timeMs: id, id, samples: [[service, 1n]] }) as const;

/** The profile of `shop` with the ID 1 is stored twice. */
const FIRST = segment([profileOf("shop", 1)], 1);
const SECOND = segment([profileOf("shop", 1), profileOf("shop", 2), profileOf("cart", 3)], 2);
const THIRD = segment([profileOf("cart", 4)], 3);
const CORRUPT = corrupt(segment([profileOf("shop", 5), profileOf("cart", 6)], 4), ["samples"]);
const MISSING = segment([profileOf("shop", 7)], 5);

function request(
  blocks: readonly StoredBlock[],
  rest: MessageInitShape<typeof InvokeRequestSchema> = {},
): InvokeRequest {
  return {
    ...create(InvokeRequestSchema, rest),
    tenants: ["acme"],
    endTimeMs: rest.endTimeMs ?? 10n,
    blocks: blocks.map(({ meta }) => blockMetaToWire(meta)),
    queries: create(InvokeRequestSchema, { queries: [{ query: { case: "tree", value: {} } }] }).queries,
  };
}

function sumsOf({ reports }: InvokeResponse): Record<string, bigint>[] {
  return reports.flatMap((each) =>
    each.report.case === "tree" ? [Object.fromEntries(selfByPath(each))] : [],
  );
}

describe("QueryWorkers", () => {
  let dir: string;
  /** Starts another thread for any work that would have to wait. */
  let workers: QueryWorkers;

  beforeAll(async () => {
    dir = await mkdtemp(join(tmpdir(), "hearth-query-workers-"));
    for (const { meta, bytes } of [FIRST, SECOND, THIRD, CORRUPT]) {
      const path = join(dir, blockObjectKey(meta));
      await mkdir(dirname(path), { recursive: true });
      await writeFile(path, bytes);
    }
    workers = newWorkers();
  });
  function newWorkers(): QueryWorkers {
    const settings = {
      bucket: { dir },
      cacheBytes: 1 << 20,
      resolveTimeoutMs: 10_000,
      threads: 2,
      startCostBytes: 0,
    };
    return new QueryWorkers(settings, { clock: systemClock, logger: noopLogger });
  }
  afterAll(async () => {
    await workers[Symbol.asyncDispose]();
    await rm(dir, { recursive: true });
  });

  it("starts only one thread in advance", async () => {
    await workers.startThread();
    expect(workers.threadCount).toBe(1);
  });

  it("divides a leaf by service, and keeps duplicates, deletions and omissions right", async () => {
    const deletion = { number: 1n, tenant: "acme", startTimeMs: 0n, endTimeMs: 10n };
    const response = await workers.invoke(
      request([FIRST, SECOND, THIRD, CORRUPT], {
        allowedOmissions: AllowedOmissions.CORRUPT,
        deletions: [deletion],
        blockDeletions: [{ block: 2, deletions: [0] }],
      }),
      never,
    );
    expect(workers.threadCount).toBe(2);
    expect(sumsOf(response)).toEqual([{ shop: 2n }, { cart: 1n }]);
    expect(response.omissions).toMatchObject([
      { block: 3, dataset: 0 },
      { block: 3, dataset: 1 },
    ]);
    expect(response.usage?.profileCount).toBe(3n);
  });

  it.each([
    { threads: 1, blocks: [FIRST], want: [expect.stringContaining('"names":["total","shop"]')] },
    { threads: 2, blocks: [FIRST, SECOND, THIRD], want: [undefined, undefined] },
  ])("draws a flame graph only if one thread has read it all: $threads", async ({ blocks, want }) => {
    const { queries } = create(InvokeRequestSchema, {
      queries: [{ query: { case: "tree", value: { flameGraph: Encoding.JSON } } }],
    });
    // So small a leaf is divided only while another thread can still be started.
    await using fresh = newWorkers();
    const { reports } = await fresh.invoke({ ...request(blocks), queries }, never);
    const graphs = reports.map(({ report }) => report.case === "tree" && report.value.flameGraph);
    expect(graphs.map((graph) => graph && Buffer.from(graph.bytes).toString())).toEqual(want);
  });

  it("repeats a response by service only for the same blocks, range and deletions", async () => {
    const { queries } = create(InvokeRequestSchema, {
      queries: [{ query: { case: "tree", value: { byService: true } } }],
    });
    const deleted = {
      deletions: [{ number: 1n, tenant: "acme", startTimeMs: 0n, endTimeMs: 10n }],
      blockDeletions: [{ block: 0, deletions: [0] }],
    };
    const requests = [
      request([SECOND]),
      request([FIRST]),
      request([SECOND], { endTimeMs: 2n }),
      request([SECOND], deleted),
    ];
    const counts = [];
    for (const each of [...requests, ...requests])
      counts.push((await workers.invoke({ ...each, queries }, never)).usage?.profileCount);
    expect(counts).toEqual([3n, 1n, 2n, 0n, 3n, 1n, 2n, 0n]);
  });

  it("sends metadata again if the request that contained it could not be encoded", async () => {
    await expect(workers.invoke(request([MISSING], { endTimeMs: 2n ** 63n }), never)).rejects.toThrow(
      "cannot encode field",
    );
    await expect(workers.invoke(request([MISSING]), never)).rejects.toThrow("object not found");
  });

  it("runs the tasks of a pool, and passes on their errors", async () => {
    const entry = new URL("../../test/support/guest-worker.ts", import.meta.url);
    await using pool = new WorkerPool<typeof tasks>({ entry, maxQueued: 1 }, workers);
    const bytes = Uint8Array.of(1, 2);
    expect([...(await pool.run("reverse", bytes, [bytes.buffer], never))]).toEqual([2, 1]);
    await expect(pool.run("reverse", new Uint8Array(0), [], never)).rejects.toThrow("no bytes");
  });
});
