import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient } from "@connectrpc/connect";
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import { blockMetaFromWire, packBlockMeta } from "@hearth/block";
import { defaultsOf } from "@hearth/config";
import { openDirectory, SnapshotStore } from "@hearth/raft-node";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { IndexService } from "@hearth/proto/hearth/metastore/v1";
import { inProcessTransport, requestMetrics } from "@hearth/rpc";
import { seededRandom, systemClock, systemRandom } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { memoryLogger } from "@hearth/telemetry/testing";
import { backupObserver } from "../../../src/recovery/backup/backup-observer.ts";
import { importAtStart } from "../../../src/recovery/backup/import-at-start.ts";
import { SnapshotBackup } from "../../../src/recovery/backup/snapshot-backup.ts";
import { STATE_VERSION, encodeNoteOrphans } from "../../../src/state/command-codec.ts";
import { MetastoreService, metastoreSettings, type MetastoreSettings } from "../../../src/index.ts";
import { SuccessorStateMachine, MetastoreStateMachine } from "../../../src/state/metastore-state-machine.ts";
import { metastoreMetrics } from "../../../src/metrics/metrics.ts";
import { clockOfBlocks, block, START_MS, ulidAt, encodeAddBlocks } from "../../support/blocks.ts";
import { snapshotHeader, writeSnapshotTo } from "@hearth/raft-node/testing";
import { openLog } from "../../../src/node-files.ts";

const { signal } = new AbortController();
const random = seededRandom(1);
const ids = Array.from({ length: 20 }, (_, i) => ulidAt(START_MS + i, random));
const blocks = ids.map((id) => block(id));

let folder: string;
let bucket: MemoryObjectStore;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "restore-"));
  bucket = new MemoryObjectStore({ clock: systemClock });
});
afterEach(() => rm(folder, { recursive: true }));

async function snapshotsIn(path: string): Promise<SnapshotStore> {
  return new SnapshotStore({ directory: await openDirectory(path), clock: systemClock });
}

/**
 * Registers the test blocks in a metastore and takes a snapshot. Then saves the snapshot to a local
 * directory and backs it up to the bucket, as the leader of a three-node group would.
 */
async function backUp(registry: MetricRegistry): Promise<string> {
  const machine = new MetastoreStateMachine();
  const envelope = { version: STATE_VERSION, stampNanos: 1n };
  machine.apply(encodeAddBlocks(blocks, envelope));
  const snapshots = await snapshotsIn(join(folder, "original"));
  await writeSnapshotTo(snapshots, snapshotHeader({ index: 30 }), machine.capture());
  const observer = backupObserver({
    metrics: metastoreMetrics(registry),
    logger: noopLogger,
    clock: systemClock,
  });
  const deps = { objectStore: bucket, snapshots, clock: systemClock, observer };
  const outcome = await new SnapshotBackup(deps, { retain: 3, timeoutMs: 10_000 }).backUp(signal);
  expect(outcome.type).toBe("stored");
  return (outcome as { key: string }).key;
}

function settingsOf(dir: string) {
  return { ...defaultsOf(metastoreSettings), raftDir: dir, snapshotsDir: dir };
}

async function importInto(dir: string, from: { snapshotsImportDir?: string; snapshotsImportKey?: string }) {
  const { serverId } = settingsOf(dir);
  const { logger, events } = memoryLogger();
  const deps = {
    objectStore: bucket,
    logger,
    directory: await openDirectory(dir),
    openKv: () => openLog(dir),
    snapshots: await snapshotsIn(join(dir, "snapshots")),
    stateMachine: new SuccessorStateMachine(),
  };
  const cluster = { clusterName: "metastore", nodeName: serverId, initialPeers: [serverId] };
  const settings = { ...cluster, snapshotsImportDir: "", snapshotsImportKey: "", ...from };
  await importAtStart(deps, settings, signal);
  return events.map(({ message }) => message);
}

function metastoreAt(dir: string, registry: MetricRegistry, settings: Partial<MetastoreSettings> = {}) {
  return new MetastoreService(
    { ...settingsOf(dir), ...settings },
    {
      objectStore: bucket,
      clock: clockOfBlocks,
      random: systemRandom,
      registry,
      requestMetrics: requestMetrics(registry),
      logger: noopLogger,
      retentionMsOf: () => 0,
      tierAgesMsOf: () => ({}),
      overriddenTenants: () => [],
      onFatal: (problem) => {
        throw new Error(problem);
      },
    },
  );
}

async function blocksOf(dir: string) {
  await using metastore = metastoreAt(dir, new MetricRegistry());
  await metastore.start();
  expect(metastore.readinessProblem()).toBeUndefined();
  const index = createClient(IndexService, inProcessTransport(metastore.services, []));
  const added = await index.addBlocks({
    packedBlocks: [packBlockMeta(block(ulidAt(START_MS + 99, random)))],
  });
  expect(added.refusals).toEqual([]);
  return (await index.getBlocks({ ids })).blocks.map(blockMetaFromWire);
}

describe("a metastore that starts from a copy of another one", () => {
  it("knows its blocks and accepts more, when started from the bucket", async () => {
    const registry = new MetricRegistry();
    const key = await backUp(registry);
    const dir = join(folder, "restored");
    expect(await importInto(dir, { snapshotsImportKey: key })).toEqual(["snapshot imported"]);
    expect(await blocksOf(dir)).toEqual(blocks);
    expect(await registry.expose()).toMatchObject({
      body: expect.stringContaining('metastore_backup_snapshots_total{status="stored"} 1'),
    });
  });

  it("knows its blocks when started from a folder, even if the setting is not removed", async () => {
    await backUp(new MetricRegistry());
    const dir = join(folder, "restored");
    const from = { snapshotsImportDir: join(folder, "original") };
    await importInto(dir, from);
    expect(await blocksOf(dir)).toEqual(blocks);
    expect(await importInto(dir, from)).toEqual(["snapshot was already imported: remove the setting"]);
    expect(await blocksOf(dir)).toEqual(blocks);
  });

  it("does not take over the orphan candidates of the other one", async () => {
    const machine = new MetastoreStateMachine();
    const [orphan, other] = blocks as [(typeof blocks)[number], (typeof blocks)[number]];
    const stampNanos = BigInt(START_MS) * 1_000_000n;
    const envelope = { version: STATE_VERSION, stampNanos };
    const notes = { sweepStartMs: 0, isLast: true, graceMs: 1 };
    machine.apply(encodeNoteOrphans({ ...notes, objects: [orphan, other] }, envelope));
    expect(machine.state.compaction.orphans.count).toBe(2);
    const original = join(folder, "watched", "snapshots");
    await writeSnapshotTo(await snapshotsIn(original), snapshotHeader({ index: 30 }), machine.capture());
    const dir = join(folder, "restored");
    const registry = new MetricRegistry();
    await using metastore = metastoreAt(dir, registry, { snapshotsImportDir: original });
    await metastore.start();
    const { body } = await registry.expose();
    expect(body).toMatch(/^pyroscope_metastore_index_orphan_candidates 0$/mu);
  });

  it("is empty if no setting names a copy", async () => {
    const dir = join(folder, "restored");
    expect(await importInto(dir, {})).toEqual([]);
    expect(await blocksOf(dir)).toEqual([]);
  });
});
