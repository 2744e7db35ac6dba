import { create } from "@bufbuild/protobuf";
import { Arena } from "@hearth/columns";
import { createClient, type Client } from "@connectrpc/connect";
import { buildSegment } from "@hearth/block";
import { defaultsOf } from "@hearth/config";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { encodeProfileColumns } from "@hearth/profile";
import { AddBlocksResponseSchema } from "@hearth/proto/hearth/metastore/v1";
import {
  PushRequestSchema,
  SegmentWriterService as SegmentWriterRpc,
} from "@hearth/proto/hearth/segmentwriter/v1";
import { inProcessTransport } from "@hearth/rpc";
import { systemClock, systemRandom } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { buildProfileColumns, type RowSketch } from "@hearth/testing";
import { Threads } from "@hearth/worker-pool";
import { bench, group } from "mitata";

import { planFlush } from "../../services/segment-writer/src/flush/plan-flush.ts";
import { SegmentWriterService, segmentWriterSettings } from "../../services/segment-writer/src/index.ts";
import { transferableDatasets } from "../../services/segment-writer/src/segment/segment-builder.ts";

const SAMPLES = 500;
const PUSHES = 50;

/**
 * Measures the segment writer's work from receiving a push to acknowledging it. The bucket and the
 * metastore are replaced with stubs that respond immediately.
 */
export function register(): void {
  const batches = Array.from({ length: PUSHES }, (_, index) => profile(index));
  const datasets = [{ tenant: "anonymous", service: "orders", batches }];
  const megabytes = batches.reduce((sum, { length }) => sum + length, 0) / 1e6;
  const client = startWriter();
  const arena = new Arena();

  group(
    `segment writer, ${PUSHES} profiles of ${SAMPLES} samples, ${megabytes.toFixed(1)} MB of columns`,
    () => {
      bench("plan a flush", () => planFlush(busyShard, 10_100, flushSettings));
      bench("prepare for the worker thread", () => transferableDatasets(datasets));
      bench("build in this thread", () => buildSegment({ ...segment, datasets }, arena));
      bench("push all concurrently", async () => {
        // Push a copy of each batch, because the writer transfers the buffer to a worker thread and
        // the next iteration needs the batch again.
        await Promise.all(batches.map((columns) => client.push(request(columns.slice()))));
      });
    },
  );
}

const flushSettings = { segmentDurationMs: 500, uploadsPerHour: 3600, maxSegmentBytes: 8 << 20 };
const busyShard = {
  openedAtMs: 10_000,
  bufferedBytes: 1,
  batchCount: 10,
  largestPushBytes: 1,
  lastClosedAtMs: 9_999,
  earlyFlushAtMs: 10_249,
  isBuilding: false,
  isDraining: false,
};
const segment = { id: "01J2VJQPYDC160REPAD2VN88XN", shard: 1, createdBy: "writer-0" };

function request(columns: Uint8Array) {
  return create(PushRequestSchema, {
    tenant: "anonymous",
    shard: 1,
    batches: [{ serviceName: "orders", columns }],
  });
}

/**
 * Starts an in-process segment writer and returns a client for it. The segment duration is only 1
 * ms, so that the benchmark does not spend its time waiting for the next flush.
 */
function startWriter(): Client<typeof SegmentWriterRpc> {
  const settings = { ...defaultsOf(segmentWriterSettings), segmentDurationMs: 1 };
  const service = new SegmentWriterService(settings, {
    threads: new Threads({ role: "ingest", maxThreads: settings.buildThreads || 1 }),
    objectStore: new MemoryObjectStore({ clock: systemClock }),
    index: { addBlocks: async () => create(AddBlocksResponseSchema) },
    clock: systemClock,
    random: systemRandom,
    registry: new MetricRegistry(),
    logger: noopLogger,
  });
  return createClient(SegmentWriterRpc, inProcessTransport(service.services, []));
}

/**
 * Builds an encoded profile whose stack traces are 12 frames deep. All frames except the leaf are
 * the same in every profile.
 */
function profile(index: number): Uint8Array {
  const samples = Array.from({ length: SAMPLES }, (_, sample) => stackOf(index, sample));
  const row: RowSketch = {
    labels: { service_name: "orders", __profile_type__: "process_cpu:cpu:nanoseconds:cpu:nanoseconds" },
    timeMs: 1_790_000_000_000 + index,
    id: index,
    samples: samples.map((stack, sample) => [stack, BigInt(sample + 1)]),
  };
  return encodeProfileColumns(buildProfileColumns([row]));
}

function stackOf(profileIndex: number, sample: number): string {
  const frames = Array.from(
    { length: 11 },
    (_, depth) => `github.com/acme/orders.handler${(sample >> (10 - depth)) % 97}`,
  );
  return [...frames, `github.com/acme/orders.leaf${(sample * 7 + profileIndex) % 900}`].join(";");
}
