/**
 * Tests the whole service through its RPC interface, using real worker threads to build segments.
 */
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import { createClient, type Client } from "@connectrpc/connect";
import { unpackBlockMeta, SEGMENT } from "@hearth/block";
import { readBlockMeta } from "@hearth/block/testing";
import { defaultsOf } from "@hearth/config";
import { Code, InvalidArgumentError, UnavailableError } from "@hearth/errors";
import { SEGMENTS_PREFIX } from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { encodeProfileColumns } from "@hearth/profile";
import { SegmentWriterService as SegmentWriterRpc } from "@hearth/proto/hearth/segmentwriter/v1";
import { inProcessTransport } from "@hearth/rpc";
import { systemRandom } from "@hearth/runtime";
import { MetricRegistry } from "@hearth/telemetry";
import { memoryLogger } from "@hearth/telemetry/testing";
import { buildProfileColumns, ManualClock } from "@hearth/testing";
import { Threads } from "@hearth/worker-pool";

import { SegmentWriterService, segmentWriterSettings } from "../src/index.ts";
import { FakeIndex } from "./support/fakes.ts";

const { signal } = new AbortController();

function columns(id: number): Uint8Array {
  const labels = { __profile_type__: "process_cpu:cpu:nanoseconds:cpu:nanoseconds", service_name: "api" };
  return encodeProfileColumns(
    buildProfileColumns([{ labels, timeMs: 1_700_000_000_000, id, samples: [["main;work", 5n]] }]),
  );
}

describe("SegmentWriterService", () => {
  let service: SegmentWriterService;
  let client: Client<typeof SegmentWriterRpc>;
  let bucket: MemoryObjectStore;
  let index: FakeIndex;

  beforeEach(async () => {
    // The clock stands still, so all pushes share one segment until the service is closed.
    const clock = new ManualClock();
    bucket = new MemoryObjectStore({ clock });
    index = new FakeIndex(clock);
    const settings = { ...defaultsOf(segmentWriterSettings), buildThreads: 1 };
    service = new SegmentWriterService(settings, {
      threads: new Threads({ role: "ingest", maxThreads: 1 }),
      objectStore: bucket,
      index,
      clock,
      random: systemRandom,
      registry: new MetricRegistry(),
      logger: memoryLogger().logger,
    });
    await service.start();
    client = createClient(SegmentWriterRpc, inProcessTransport(service.services, []));
  });
  afterEach(() => service[Symbol.asyncDispose]());

  async function storedSegments() {
    const metas = [];
    for await (const entry of bucket.list(SEGMENTS_PREFIX, {}, signal)) {
      const key = entry.type === "object" ? entry.key : "";
      metas.push(readBlockMeta(await bucket.get(key, signal)));
    }
    return metas;
  }

  it("stores valid batches without duplicates, and reports invalid ones", async () => {
    const push = (tenant: string, ...batches: Uint8Array[]) =>
      client.push({
        tenant,
        shard: 2,
        batches: batches.map((bytes) => ({ serviceName: "api", columns: bytes })),
      });
    const kept = columns(1);
    const responses = Promise.all([
      push("acme", kept),
      // These are too many batches to store unmerged, which would leave the duplicates to its
      // readers.
      push("acme", ...Array.from({ length: 15 }, () => columns(1))),
      push("acme", columns(2)),
      push("evil", columns(3).subarray(0, 50)),
    ]);
    await new Promise(setImmediate);
    await service[Symbol.asyncDispose]();
    const [first, again, other, broken] = await responses;
    expect([first.failures, again.failures, other.failures]).toEqual([[], [], []]);
    expect(broken.failures).toMatchObject([{ batch: 0, code: Code.InvalidArgument }]);
    // For an in-process push, the buffer is transferred to the build thread rather than copied,
    // which leaves our array empty.
    expect(kept.length).toBe(0);

    const [segment, ...others] = await storedSegments();
    expect(others).toEqual([]);
    expect(segment).toMatchObject({
      shard: 2,
      kind: SEGMENT,
      datasets: [{ tenant: "acme", service: "api", rowCount: 2 }],
    });
    expect([...index.registered]).toEqual([segment?.id]);
    expect(index.calls[0]?.packedBlocks.map(unpackBlockMeta)).toEqual([segment]);
  });

  it.each([
    { name: "no tenant", request: { tenant: "" } },
    { name: "an invalid tenant", request: { tenant: "a/b" } },
    { name: "no shard", request: { shard: 0 } },
    { name: "no batches", request: { batches: [] } },
  ])("rejects a push with $name", async ({ request }) => {
    const good = { tenant: "acme", shard: 1, batches: [{ serviceName: "api", columns: columns(1) }] };
    await expect(client.push({ ...good, ...request })).rejects.toThrow(InvalidArgumentError);
  });

  it("responds to accepted pushes when it is closed, and rejects new ones", async () => {
    const request = { tenant: "acme", shard: 1, batches: [{ serviceName: "api", columns: columns(1) }] };
    const accepted = client.push(request);
    await new Promise(setImmediate);
    await service[Symbol.asyncDispose]();
    expect((await accepted).failures).toEqual([]);
    expect(await storedSegments()).toHaveLength(1);
    await expect(client.push(request)).rejects.toThrow(UnavailableError);
  });
});
