import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { createClient, type Client } from "@connectrpc/connect";
import { type BlockMeta, type DatasetMeta, packBlockMeta, type SectionKind, SEGMENT } from "@hearth/block";
import { defaultsOf } from "@hearth/config";
import { openLevelStore } from "@hearth/raft-node";
import type { Labels } from "@hearth/labels";
import { MetastoreService, metastoreSettings } from "@hearth/metastore";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { IndexService, MatchType, MetadataQueryService } from "@hearth/proto/hearth/metastore/v1";
import { inProcessTransport, requestMetrics } from "@hearth/rpc";
import { seededRandom, systemClock, systemRandom, UlidFactory, type Clock } from "@hearth/runtime";
import { DAY_MS } from "@hearth/runtime/time-units";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { bench, group } from "mitata";

import { openDirectory } from "../../libs/raft-node/src/disk/directory.ts";
import { encodeRegistration, STATE_VERSION } from "../../services/metastore/src/state/command-codec.ts";
import { MetastoreState } from "../../services/metastore/src/state/metastore-state.ts";
import { noNetwork, RaftReplicatedLog } from "../../libs/raft-node/src/node/raft-replicated-log.ts";
import { SnapshotStore } from "../../libs/raft-node/src/replicated-log/snapshot-store.ts";

const { signal } = new AbortController();
const BLOCKS = 100_000;
const DAYS = 7;
const START_MS = 1_767_225_600_000;
const TENANTS = 50;
const BATCH = 500;
const KINDS: readonly SectionKind[] = ["series", "profiles", "names", "samples", "symbols"];
const TYPES = [
  "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
  "memory:inuse_space:bytes:space:bytes",
  "memory:alloc_objects:count:space:bytes",
];

/**
 * Measures the speed of registering blocks on a real disk, and of querying their metadata. The
 * queries run against an index of 100,000 segments, which are spread over seven days and have three
 * datasets each.
 */
export async function register(): Promise<void> {
  const dir = mkdtempSync(join(tmpdir(), "hearth-bench-metastore-"));
  process.once("exit", () => rmSync(dir, { recursive: true }));
  const written = await startMetastore(join(dir, "written"));
  const queried = await startMetastore(join(dir, "queried"));
  await fill(queried.index);

  const segments = Array.from({ length: 30_000 }, (_, n) => segmentAt(START_MS + n * 500));
  let used = 0;
  const nextSegment = (): Uint8Array => segments[used++ % segments.length]!;
  group("metastore, one node: durable registration of one block per client", () => {
    for (const clients of [1, 16, 256]) {
      bench(`${clients} clients`, () =>
        Promise.all(
          Array.from({ length: clients }, () => written.index.addBlocks({ packedBlocks: [nextSegment()] })),
        ));
    }
  });

  const log = await startLog(join(dir, "log"));
  const command = new Uint8Array(512);
  group("log, one node: durable entry of 512 bytes per client", () => {
    for (const clients of [1, 16, 256]) {
      bench(`${clients} clients`, () =>
        Promise.all(Array.from({ length: clients }, () => log.propose(command, signal))));
    }
  });

  const state = new MetastoreState();
  const commands = segments.map((segment, n) =>
    encodeRegistration(
      { packedBlocks: [segment], forgottenCount: 0 },
      {
        version: STATE_VERSION,
        stampNanos: BigInt(n),
      },
    ),
  );
  let applied = 0;
  group("metastore, state machine", () => {
    bench("apply a segment of 3 datasets", () => state.apply(commands[applied++ % commands.length]!));
    bench("digest of the state", () => state.digest());
  });

  const day = { startTimeMs: BigInt(START_MS + 3 * DAY_MS), endTimeMs: BigInt(START_MS + 4 * DAY_MS) };
  const tenants = ["tenant-3"];
  const service = { name: "service_name", value: "service-3", type: MatchType.EQUAL };
  group("metastore, 100,000 blocks: one tenant, 24 hours", () => {
    bench("all services, about 280 blocks", () => queried.query.queryMetadata({ tenants, ...day }));
    bench("one service, about 40 blocks", () =>
      queried.query.queryMetadata({ tenants, ...day, matchers: [service] }));
    bench("label sets", () => queried.query.queryMetadataLabels({ tenants, ...day }));
  });
}

/**
 * A clock whose `sleep` never resolves. It sets no timers, so the metastore's background loops
 * cannot keep the process alive after the benchmark ends.
 */
const sleepless: Clock = { ...systemClock, sleep: () => new Promise(() => {}) };

interface Running {
  readonly index: Client<typeof IndexService>;
  readonly query: Client<typeof MetadataQueryService>;
}

/**
 * An object store that pretends every object exists. The benchmark registers backdated blocks
 * without uploading them, and the metastore only accepts such a block if it finds the object in the
 * bucket.
 */
class EveryObjectStore extends MemoryObjectStore {
  override async head(): Promise<{ sizeBytes: number; modifiedUnixMs: number }> {
    return { sizeBytes: 1, modifiedUnixMs: 0 };
  }
}

async function startMetastore(dir: string): Promise<Running> {
  const settings = {
    ...defaultsOf(metastoreSettings),
    raftDir: dir,
    snapshotsDir: dir,
    deadLetterIntervalMs: 0,
  };
  const metastore = new MetastoreService(settings, {
    objectStore: new EveryObjectStore({ clock: systemClock }),
    clock: sleepless,
    random: systemRandom,
    registry: new MetricRegistry(),
    requestMetrics: requestMetrics(new MetricRegistry()),
    logger: noopLogger,
    retentionMsOf: () => 0,
    downsamplingAgesMsOf: () => ({}),
    overriddenTenants: () => [],
    onFatal: (problem) => {
      throw new Error(problem);
    },
  });
  await metastore.start();
  const transport = inProcessTransport(metastore.services, []);
  return {
    index: createClient(IndexService, transport),
    query: createClient(MetadataQueryService, transport),
  };
}

/** Starts a Raft log without the rest of the metastore, using a no-op state machine. */
export async function startLog(dir: string, trailingEntries = 0): Promise<RaftReplicatedLog<number>> {
  const log = new RaftReplicatedLog(
    {
      directory: await openDirectory(dir),
      openKv: () => openLevelStore(join(dir, "log")),
      snapshots: new SnapshotStore({
        directory: await openDirectory(join(dir, "snapshots")),
        clock: systemClock,
      }),
      stateMachine: {
        apply: () => ({ type: "applied", result: 0 }),
        digest: () => "",
        capture: () => [],
        restore: () => ({ add() {}, finish() {} }),
      },
      clock: systemClock,
      random: systemRandom,
      network: noNetwork,
      observer: { onProblem() {}, onWrite() {}, onApply() {}, onSnapshot() {} },
    },
    {
      clusterName: "bench",
      nodeName: "node",
      initialPeers: ["node"],
      trailingEntries,
      retainedSnapshots: 1,
      snapshotCompression: "none",
      snapshotBytesPerSecond: Infinity,
    },
  );
  await log.start();
  return log;
}

async function fill(index: Running["index"]): Promise<void> {
  for (let from = 0; from < BLOCKS; from += BATCH) {
    const times = Array.from({ length: BATCH }, (_, n) => START_MS + ((from + n) * DAYS * DAY_MS) / BLOCKS);
    await index.addBlocks({ packedBlocks: times.map((timeMs) => segmentAt(Math.floor(timeMs))) });
  }
}

const random = seededRandom(1);

function segmentAt(timeMs: number): Uint8Array {
  const clock = { ...systemClock, nowMs: () => timeMs };
  const tenant = `tenant-${Math.floor(random.next() * TENANTS)}`;
  const datasets = Array.from({ length: 3 }, (_, n) => datasetAt(timeMs, tenant, n * KINDS.length * 4_096));
  const block: BlockMeta = {
    formatVersion: 6,
    id: new UlidFactory({ clock, random }).next(),
    tenant: "",
    shard: 1 + Math.floor(random.next() * 16),
    kind: SEGMENT,
    minTimeMs: timeMs - 1_000,
    maxTimeMs: timeMs,
    createdBy: "segment-writer-0",
    sizeBytes: 100_000,
    datasets,
  };
  return packBlockMeta(block);
}

function datasetAt(timeMs: number, tenant: string, offset: number): DatasetMeta {
  const service = `service-${Math.floor(random.next() * 20)}`;
  return {
    tenant,
    service,
    minTimeMs: timeMs - 500,
    maxTimeMs: timeMs,
    offset,
    sizeBytes: KINDS.length * 4_096,
    sections: KINDS.map((kind, n) => ({
      kind,
      offset: offset + n * 4_096,
      sizeBytes: 4_000,
      rawSizeBytes: 9_000,
      crc: Math.floor(random.next() * 2 ** 32),
      codec: "zstd",
    })),
    labelSets: TYPES.map((type) => labelsOf(service, type)),
    seriesCount: 4,
    rowCount: 100,
    sampleCount: 5_000,
    stacktraceCount: 1,
    symbolBytes: 100,
  };
}

function labelsOf(service: string, profileType: string): Labels {
  const [name = "", type = "", unit = "", periodType = "", periodUnit = ""] = profileType.split(":");
  return [
    { name: "__name__", value: name },
    { name: "__period_type__", value: periodType },
    { name: "__period_unit__", value: periodUnit },
    { name: "__profile_type__", value: profileType },
    { name: "__type__", value: type },
    { name: "__unit__", value: unit },
    { name: "service_name", value: service },
  ];
}
