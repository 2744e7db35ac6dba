import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import {
  openLevelStore,
  openDirectory,
  HardStateFile,
  type HardState,
  bootstrapMembership,
  bootstrapPosition,
  firstIdentity,
  entryAfter,
  LogStore,
  openStorage,
  type ClusterSettings,
  type SnapshotStore,
} from "@hearth/raft-node";
import { encodeMembership, type EntryType, type LogEntry, type LogPosition } from "@hearth/raft";
import { systemClock } from "@hearth/runtime";

import { recoverNode, type RecoverNodeDeps } from "../../src/recovery/lost-majority/recover-node.ts";
import { openNodeFiles, type NodeFolders } from "../../src/node-files.ts";
import { ListMachine } from "@hearth/raft-node/testing";

const { signal } = new AbortController();
const PEERS = ["a:1", "b:1", "c:1"];

export const survivorCluster: ClusterSettings = {
  clusterName: "metastore",
  nodeName: "a:1",
  initialPeers: PEERS,
};
export const survivorIdentity = firstIdentity({ name: "metastore", peers: PEERS, nodeName: "a:1" });

/**
 * The log indexes of the snapshot, the last acknowledged entry and the last entry, respectively.
 */
export const SNAPSHOT_INDEX = 5;
export const WITNESS_INDEX = 8;
export const LAST_INDEX = 12;
const SECOND_TERM_FROM = 10;

/**
 * The log of the surviving node from a three-node group. It holds entries 2 to 12, which span two
 * terms. The node cannot tell whether the last few entries were committed.
 */
export const survivorEntries: readonly LogEntry[] = entriesOf();
export const allCommands: readonly string[] = commandsUpTo(LAST_INDEX);
export const survivorEnd: LogPosition = positionAt(LAST_INDEX);

function entriesOf(): LogEntry[] {
  const entries: LogEntry[] = [];
  let before = bootstrapPosition(survivorIdentity);
  while (before.index < LAST_INDEX) {
    const entry = entryAfter(before, contentAt(before.index + 1));
    entries.push(entry);
    before = entry;
  }
  return entries;
}

function contentAt(index: number): { term: number; type: EntryType; payload: Uint8Array } {
  const term = index < SECOND_TERM_FROM ? 3 : 4;
  if (index === 2 || index === SECOND_TERM_FROM) return { term, type: "no-op", payload: new Uint8Array() };
  if (index === 7) {
    const membership = { ...bootstrapMembership(PEERS), learners: ["d:1/6"] };
    return { term, type: "membership", payload: encodeMembership(membership) };
  }
  return { term, type: "command", payload: new TextEncoder().encode(`command ${index}`) };
}

export function positionAt(index: number): LogPosition {
  const { term, chain } = survivorEntries[index - 2] ?? bootstrapPosition(survivorIdentity);
  return { index, term, chain };
}

function commandsUpTo(index: number): string[] {
  return survivorEntries
    .filter((entry) => entry.index <= index && entry.type === "command")
    .map(({ payload }) => new TextDecoder().decode(payload));
}

/**
 * A fixture that creates the files of a stopped node on a real disk. The node belongs to a
 * three-node group.
 */
export class SurvivorFiles implements AsyncDisposable {
  readonly root: string;
  readonly folders: NodeFolders;

  /**
   * Writes the node's files to a new temporary directory.
   *
   * @param isSplit - whether to keep snapshots in a separate directory from the Raft log.
   */
  static async write({ isSplit = false } = {}): Promise<SurvivorFiles> {
    const root = await mkdtemp(join(tmpdir(), "survivor-"));
    const raftDir = join(root, "raft");
    const files = new SurvivorFiles(root, { raftDir, snapshotsDir: isSplit ? join(root, "other") : raftDir });
    await files.#write();
    return files;
  }

  private constructor(root: string, folders: NodeFolders) {
    this.root = root;
    this.folders = folders;
  }

  async #write(): Promise<void> {
    const { directory, openKv, snapshots } = await openNodeFiles(this.folders, systemClock);
    const { chain } = positionAt(WITNESS_INDEX);
    const witness = { index: WITNESS_INDEX, chain };
    const hardState: HardState = { identity: survivorIdentity, term: 3, vote: "b:1/0", witness };
    await using log = new LogStore(await openKv());
    await (await HardStateFile.create(directory, hardState))[Symbol.asyncDispose]();
    await log.writeHead(survivorIdentity, bootstrapPosition(survivorIdentity));
    await log.change({ start: undefined, remove: undefined, entries: survivorEntries });
    const machine = new ListMachine();
    machine.applied = commandsUpTo(SNAPSHOT_INDEX);
    await this.#writeSnapshot(snapshots, machine);
  }

  async #writeSnapshot(snapshots: SnapshotStore, machine: ListMachine): Promise<void> {
    const header = {
      identity: survivorIdentity,
      position: positionAt(SNAPSHOT_INDEX),
      membership: bootstrapMembership(PEERS),
      compression: "none" as const,
    };
    await snapshots.write(header, machine.capture(), Infinity, signal);
  }

  /**
   * Opens the files the way a node does at startup, and returns the outcome together with the
   * restored state machine.
   */
  async open() {
    const machine = new ListMachine();
    const storage = await openStorage(
      await openNodeFiles(this.folders, systemClock),
      survivorCluster,
      machine,
    );
    if (storage.type === "open") {
      await storage.hardStateFile[Symbol.asyncDispose]();
      await storage.log[Symbol.asyncDispose]();
    }
    return { storage, machine };
  }

  /**
   * Runs {@link recoverNode} on these files.
   *
   * @param change - lets a test replace some of the dependencies that the recovery uses.
   */
  async recover(
    acceptDataLoss: boolean,
    {
      cluster = survivorCluster,
      change = (deps) => deps,
    }: { cluster?: ClusterSettings; change?: (deps: RecoverNodeDeps) => RecoverNodeDeps } = {},
  ) {
    const { raftDir, snapshotsDir } = this.folders;
    const deps: RecoverNodeDeps = {
      folders: { raft: await openDirectory(raftDir), snapshots: await openDirectory(snapshotsDir) },
      openSnapshots: (name) => openDirectory(join(snapshotsDir, name)),
      openKv: () => openLevelStore(join(raftDir, "log")),
      newStateMachine: () => new ListMachine(),
      clock: systemClock,
      onStep() {},
    };
    return recoverNode(change(deps), { cluster, snapshotCompression: "zstd", acceptDataLoss }, signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.root, { recursive: true, force: true });
  }
}
