import { describe, expect, it } from "@jest/globals";
import type { HardState } from "./hard-state.ts";
import { bootstrapPosition, firstIdentity, type Identity } from "./identity.ts";
import { entryAfter } from "./log-entry.ts";
import type { LogEntry, LogPosition } from "@hearth/raft";
import type { Stored } from "./log-store.ts";
import { ChainFollower, planRecovery, type RecoveryPlan } from "./recovery.ts";

const identity = firstIdentity({ name: "test", peers: ["node"], nodeName: "node" });
const foreign: Identity = { ...identity, clusterId: "f".repeat(32) };
const bootstrap = bootstrapPosition(identity);

/** The intact log entries, with indexes 2 through 10. */
const entries: LogEntry[] = [];
for (let before: LogPosition = bootstrap; before.index < 10; before = entries.at(-1) ?? before) {
  entries.push(entryAfter(before, { term: 1, type: "command", payload: Uint8Array.of(before.index) }));
}

function at(index: number): LogPosition {
  const { term, chain } = index === 1 ? bootstrap : (entries[index - 2] ?? bootstrap);
  return { index, term, chain };
}

/** Describes what a node finds on its disk at startup. By default, everything is intact. */
interface Disk {
  readonly hardState?: "absent" | "corrupt";
  readonly durableIndex?: number;
  readonly durableChain?: number;
  readonly snapshot?: number;
  readonly snapshotIdentity?: Identity;
  readonly hasSnapshotFiles?: boolean;
  readonly log?: "empty";
  readonly logIdentity?: Stored<Identity>;
  /**
   * The stored start position of the log (the index just before the first entry), or "corrupt" if
   * the position is unreadable.
   */
  readonly start?: number | "corrupt";
  /** The indexes of the log entries that are on disk. */
  readonly present?: readonly number[];
  readonly corrupt?: readonly number[];
  readonly nodeName?: string;
  readonly hasDiverged?: boolean;
}

const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from + 1 }, (_, i) => from + i);

function* entriesOf(disk: Disk): Generator<{ index: number; entry: LogEntry | undefined }> {
  for (const index of disk.present ?? range(2, 10)) {
    const entry = entries[index - 2];
    yield {
      index,
      entry: entry && disk.corrupt?.includes(index) ? { ...entry, payload: Uint8Array.of(99) } : entry,
    };
  }
}

function plan(disk: Disk): RecoveryPlan {
  const durableIndex = disk.durableIndex ?? 8;
  const snapshot = at(disk.snapshot ?? 1);
  const isEmpty = disk.log === "empty";
  const start = isEmpty || disk.start === "corrupt" ? undefined : at(disk.start ?? 1);
  const noEntries = { ...disk, present: [] };
  const follower = new ChainFollower({ start, snapshot, durableIndex });
  for (const { index, entry } of entriesOf(isEmpty ? noEntries : disk))
    if (!follower.add(index, entry)) break;
  const chain = follower.findings();
  const hardState: HardState = {
    identity,
    term: 1,
    vote: undefined,
    durable: { index: durableIndex, chain: disk.durableChain ?? at(durableIndex).chain },
  };
  const absent = { type: "absent" } as const;
  return planRecovery({
    nodeName: disk.nodeName ?? "node",
    hardState: disk.hardState ? { type: disk.hardState } : { type: "valid", value: hardState },
    hasDiverged: disk.hasDiverged ?? false,
    snapshotIdentities: disk.snapshot ? [disk.snapshotIdentity ?? identity] : [],
    hasSnapshotFiles: disk.hasSnapshotFiles ?? disk.snapshot !== undefined,
    snapshot,
    log: {
      identity: isEmpty ? absent : (disk.logIdentity ?? { type: "valid", value: identity }),
      start: isEmpty ? absent : start ? { type: "valid", value: start } : { type: "corrupt" },
      hasEntries: chain.hasEntries,
      chain,
    },
  });
}

describe("the recovery table", () => {
  it.each<{ name: string; disk: Disk; end: number; moveStart?: number }>([
    { name: "an intact log, including unacknowledged entries", disk: {}, end: 10 },
    {
      name: "a corrupt entry after the durable index, which is removed with all later ones",
      disk: { corrupt: [9] },
      end: 8,
    },
    {
      name: "a gap after the durable index, and removes all later entries",
      disk: { present: [...range(2, 8), 10] },
      end: 8,
    },
    { name: "a log that ends at the durable index", disk: { durableIndex: 10 }, end: 10 },
    { name: "a snapshot within the log", disk: { snapshot: 5 }, end: 10 },
    {
      name: "a log that starts after the snapshot",
      disk: { snapshot: 5, start: 5, present: range(6, 10) },
      end: 10,
    },
    { name: "no acknowledged entry after the snapshot", disk: { snapshot: 8, corrupt: [9] }, end: 8 },
    {
      name: "corruption before the snapshot, which only affects trailing entries",
      disk: { snapshot: 5, corrupt: [3] },
      end: 10,
      moveStart: 5,
    },
    {
      name: "a gap before the snapshot, which only affects trailing entries",
      disk: { snapshot: 5, present: [2, 3, ...range(5, 10)] },
      end: 10,
      moveStart: 5,
    },
    {
      name: "a corrupt start of the log, if the entries after the snapshot are intact",
      disk: { snapshot: 5, start: "corrupt" },
      end: 10,
      moveStart: 5,
    },
    {
      name: "a hard state without a log, after a crash during the first start",
      disk: { durableIndex: 1, log: "empty" },
      end: 1,
      moveStart: 1,
    },
    {
      name: "an empty log, if the snapshot covers all acknowledged entries",
      disk: { durableIndex: 8, snapshot: 8, log: "empty" },
      end: 8,
      moveStart: 8,
    },
    {
      name: "a snapshot that replaces a log with a different history",
      disk: { durableIndex: 4, durableChain: 1, snapshot: 8, start: 1, present: range(2, 4) },
      end: 8,
      moveStart: 8,
    },
  ])("starts with $name", ({ disk, end, moveStart }) => {
    expect(plan(disk)).toEqual({
      type: "start",
      end: at(end),
      moveStart: moveStart === undefined ? undefined : at(moveStart),
    });
  });

  it("starts for the first time if there are no files", () => {
    expect(plan({ hardState: "absent", log: "empty" })).toEqual({ type: "first-boot" });
  });

  it.each<{ name: string; disk: Disk; reason: string }>([
    { name: "the state has diverged", disk: { hasDiverged: true }, reason: "STATE_DIVERGED" },
    {
      name: "the state has diverged and the hard state is lost",
      disk: { hasDiverged: true, hardState: "absent", log: "empty" },
      reason: "STATE_DIVERGED",
    },
    { name: "the node has a different name", disk: { nodeName: "other" }, reason: "IDENTITY_DIFFERS" },
    {
      name: "the log belongs to another cluster",
      disk: { logIdentity: { type: "valid", value: foreign } },
      reason: "IDENTITY_DIFFERS",
    },
    {
      name: "the log's identity is corrupt",
      disk: { logIdentity: { type: "corrupt" } },
      reason: "IDENTITY_DIFFERS",
    },
    {
      name: "the log's identity is missing",
      disk: { logIdentity: { type: "absent" } },
      reason: "IDENTITY_DIFFERS",
    },
    {
      name: "the snapshot belongs to another cluster",
      disk: { snapshot: 5, snapshotIdentity: foreign },
      reason: "IDENTITY_DIFFERS",
    },
    {
      name: "the hard state is lost, but there is a log",
      disk: { hardState: "absent" },
      reason: "HARD_STATE_LOST",
    },
    { name: "the hard state is corrupt", disk: { hardState: "corrupt" }, reason: "HARD_STATE_LOST" },
    {
      name: "the hard state is lost, but there is a snapshot",
      disk: { hardState: "absent", log: "empty", hasSnapshotFiles: true },
      reason: "HARD_STATE_LOST",
    },
    { name: "the log is lost", disk: { log: "empty" }, reason: "LOG_STORE_LOST" },
    {
      name: "the log after the snapshot is lost",
      disk: { log: "empty", snapshot: 5 },
      reason: "LOG_STORE_LOST",
    },
    {
      name: "the snapshot before the start of the log is lost",
      disk: { start: 5, present: range(6, 10), hasSnapshotFiles: true },
      reason: "SNAPSHOT_LOST",
    },
    { name: "an acknowledged entry is corrupt", disk: { corrupt: [4] }, reason: "ACKED_LOG_LOST" },
    { name: "the entry at the durable index is corrupt", disk: { corrupt: [8] }, reason: "ACKED_LOG_LOST" },
    {
      name: "entries in the middle are missing",
      disk: { present: [2, 3, ...range(6, 10)] },
      reason: "ACKED_LOG_LOST",
    },
    {
      name: "the last acknowledged entries are missing",
      disk: { present: range(2, 7) },
      reason: "ACKED_LOG_LOST",
    },
    { name: "all entries are missing", disk: { present: [] }, reason: "ACKED_LOG_LOST" },
    {
      name: "the chain at the durable index does not match the log",
      disk: { durableChain: 1 },
      reason: "ACKED_LOG_LOST",
    },
    {
      name: "the start of the log is corrupt and the snapshot is lost",
      disk: { start: "corrupt", present: range(6, 10) },
      reason: "ACKED_LOG_LOST",
    },
  ])("refuses if $name", ({ disk, reason }) => {
    expect(plan(disk)).toEqual({ type: "refuse", reason });
  });
});
