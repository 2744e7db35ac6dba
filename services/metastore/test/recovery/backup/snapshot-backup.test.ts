import { beforeEach, describe, expect, it, jest } from "@jest/globals";
import { UnavailableError } from "@hearth/errors";
import { metastoreSnapshotKey } from "@hearth/object-store";
import {
  FaultyObjectStore,
  MemoryObjectStore,
  type Fault,
  type ObjectOperation,
} from "@hearth/object-store/testing";
import { seededRandom } from "@hearth/runtime";
import { ManualClock, settled } from "@hearth/testing";
import { SnapshotBackup, type BackupObserver } from "../../../src/recovery/backup/snapshot-backup.ts";
import type { SnapshotStore } from "@hearth/raft-node";
import {
  FaultyDirectory,
  ListMachine,
  snapshotHeader,
  storeIn,
  writeSnapshotTo,
} from "@hearth/raft-node/testing";
import { BackupSchedule } from "../../../src/recovery/backup/backup-schedule.ts";

const { signal } = new AbortController();
const { clusterId } = snapshotHeader({ index: 9 }).identity;

let clock: ManualClock;
let bucket: MemoryObjectStore;
let disk: FaultyDirectory;
let snapshots: SnapshotStore;
let reported: string[];
beforeEach(() => {
  clock = new ManualClock(0);
  bucket = new MemoryObjectStore({ clock });
  disk = new FaultyDirectory(seededRandom(1));
  snapshots = storeIn(disk.open());
  reported = [];
});

const observer: BackupObserver = {
  onStored: ({ key }) => void reported.push(`stored ${key}`),
  onPresent: () => void reported.push("present"),
  onFailure: (error) => void reported.push(`failed: ${(error as Error).message}`),
  onRemovalFailure: (error) => void reported.push(`not removed: ${(error as Error).message}`),
};

function backupTo(objectStore: MemoryObjectStore | FaultyObjectStore = bucket, retain = 2): SnapshotBackup {
  return new SnapshotBackup({ objectStore, snapshots, clock, observer }, { retain, timeoutMs: 60_000 });
}

function faulty(plan: (operation: ObjectOperation) => Fault): FaultyObjectStore {
  return new FaultyObjectStore(bucket, { clock, plan });
}

/**
 * Writes a snapshot at `index`. The clock is advanced first, so that each backup gets a later
 * modification time in the bucket than the previous backup.
 */
async function takeSnapshot(
  index: number,
  options: { term?: number; commands?: string[] } = {},
): Promise<void> {
  clock.jump(1_000);
  const machine = new ListMachine();
  machine.applied = options.commands ?? [`state ${index}`];
  await writeSnapshotTo(snapshots, snapshotHeader({ index, ...options }), machine.capture());
}

function keyOf(index: number, term = 3): string {
  return metastoreSnapshotKey({ clusterId, index, term });
}

async function keysInBucket(): Promise<string[]> {
  const keys: string[] = [];
  for await (const entry of bucket.list("", {}, signal)) if (entry.type === "object") keys.push(entry.key);
  return keys;
}

function fileOf(index: number): Uint8Array {
  return disk.content(`snapshot-${String(index).padStart(16, "0")}.bin`)!;
}

describe("a backup", () => {
  it("is an exact copy of the newest snapshot, under the name of the cluster", async () => {
    await takeSnapshot(5);
    await takeSnapshot(9);
    expect(await backupTo().backUp(signal)).toEqual({ type: "stored", key: keyOf(9) });
    expect(await keysInBucket()).toEqual([`metastore/snapshots/${clusterId}/9-3.bin`]);
    expect(Buffer.from(await bucket.get(keyOf(9), signal))).toEqual(Buffer.from(fileOf(9)));
    expect(reported).toEqual([`stored ${keyOf(9)}`]);
  });

  it("is made once per snapshot, even after a restart", async () => {
    await takeSnapshot(9);
    let putCount = 0;
    const counting = faulty(({ name }) => {
      if (name === "put") putCount++;
      return {};
    });
    const backup = backupTo(counting);
    await backup.backUp(signal);
    expect(await backup.backUp(signal)).toEqual({ type: "present", key: keyOf(9) });
    expect(putCount).toBe(1);
    expect(await backupTo(counting).backUp(signal)).toEqual({ type: "present", key: keyOf(9) });
    expect(reported).toEqual([`stored ${keyOf(9)}`, "present", "present"]);
  });

  it("is made once for concurrent calls", async () => {
    await takeSnapshot(9);
    const backup = backupTo();
    const [first, second] = await Promise.all([backup.backUp(signal), backup.backUp(signal)]);
    expect(second).toBe(first);
    expect(reported).toHaveLength(1);
  });

  it("replaces a copy from an earlier cluster with the same position but another state", async () => {
    await takeSnapshot(9, { commands: ["former"] });
    await backupTo().backUp(signal);
    await takeSnapshot(9, { commands: ["present"] });
    expect(await backupTo().backUp(signal)).toEqual({ type: "stored", key: keyOf(9) });
    expect(Buffer.from(await bucket.get(keyOf(9), signal))).toEqual(Buffer.from(fileOf(9)));
  });

  it("keeps the newest copies and removes the others", async () => {
    const backup = backupTo();
    for (const index of [5, 9, 12, 20]) {
      await takeSnapshot(index);
      await backup.backUp(signal);
    }
    expect(await keysInBucket()).toEqual([keyOf(12), keyOf(20)]);
  });

  it("is not made without a snapshot", async () => {
    expect(await backupTo().backUp(signal)).toEqual({ type: "none" });
    expect(reported).toEqual([]);
  });
});

describe("a failed backup", () => {
  it("is reported without throwing, and repeated the next time", async () => {
    await takeSnapshot(9);
    let isDown = true;
    const backup = backupTo(faulty(() => (isDown ? { error: new UnavailableError("no answer") } : {})));
    expect(await backup.backUp(signal)).toMatchObject({ type: "failed" });
    isDown = false;
    expect(await backup.backUp(signal)).toMatchObject({ type: "stored" });
    expect(reported).toEqual(["failed: no answer", `stored ${keyOf(9)}`]);
  });

  it("is made up for within a minute after the outage, not a whole interval", async () => {
    await takeSnapshot(9);
    let isDown = true;
    const backup = backupTo(faulty(() => (isDown ? { error: new UnavailableError("no answer") } : {})));
    const deps = { backup, clock, takeSnapshot: async () => true, mayBackUp: async () => true };
    const stop = new AbortController();
    const running = new BackupSchedule(deps, 3_600_000).backUpUntil(stop.signal);
    const backUp = jest.spyOn(backup, "backUp");
    for (isDown of [true, true, false, false]) {
      await clock.advance(60_000);
      await backUp.mock.results.at(-1)?.value;
      await settled();
    }
    expect(reported).toEqual(["failed: no answer", "failed: no answer", `stored ${keyOf(9)}`]);
    stop.abort();
    await Promise.allSettled([running]);
  });

  it("never copies a damaged snapshot", async () => {
    await takeSnapshot(9);
    disk.damage("snapshot-0000000000000009.bin", 8 * (fileOf(9).length - 40));
    expect(await backupTo().backUp(signal)).toMatchObject({ type: "failed" });
    expect(await keysInBucket()).toEqual([]);
    expect(reported).toHaveLength(1);
  });

  it("succeeds even if old copies cannot be removed", async () => {
    await takeSnapshot(5);
    await backupTo().backUp(signal);
    await takeSnapshot(9);
    const objectStore = faulty(({ name }) =>
      name === "delete" ? { error: new UnavailableError("no answer") } : {},
    );
    expect(await backupTo(objectStore, 1).backUp(signal)).toMatchObject({ type: "stored" });
    expect(reported.slice(1)).toEqual([`stored ${keyOf(9)}`, "not removed: no answer"]);
    expect(await keysInBucket()).toEqual([keyOf(5), keyOf(9)]);
  });

  it("is not reported if the process is stopping", async () => {
    await takeSnapshot(9);
    const stop = new AbortController();
    stop.abort(new Error("the process stops"));
    expect(await backupTo().backUp(stop.signal)).toMatchObject({ type: "failed" });
    expect(reported).toEqual([]);
  });
});
