import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import {
  KvLockedError,
  openLevelStore,
  openDirectory,
  noNetwork,
  RaftReplicatedLog,
  entryAfter,
  LogStore,
} from "@hearth/raft-node";
import { seededRandom, systemClock } from "@hearth/runtime";

import { importSnapshot } from "../../../src/recovery/backup/import-snapshot.ts";
import { folderSource } from "../../../src/recovery/backup/import-source.ts";
import type { RecoverNodeDeps } from "../../../src/recovery/lost-majority/recover-node.ts";
import { openNodeFiles } from "../../../src/node-files.ts";
import { Kill, KilledError } from "../../support/killed-directory.ts";
import { FUTURE_COMMAND, ListMachine } from "@hearth/raft-node/testing";
import {
  allCommands,
  LAST_INDEX,
  positionAt,
  SNAPSHOT_INDEX,
  survivorCluster,
  survivorEnd,
  SurvivorFiles,
  survivorIdentity,
  WITNESS_INDEX,
} from "../../support/survivor-files.ts";

const { signal } = new AbortController();
const newIdentity = { ...survivorIdentity, recoveryEpoch: 1 };
const TIMEOUT_MS = 60_000;

let files: SurvivorFiles;
beforeEach(async () => {
  files = await SurvivorFiles.write();
});
afterEach(() => files[Symbol.asyncDispose]());

/**
 * Returns the contents of the node's files, keyed by path. LevelDB's files are excluded, because
 * they change every time the database is opened.
 */
async function contentOf({ root }: SurvivorFiles): Promise<Record<string, string>> {
  const entries = await readdir(root, { recursive: true, withFileTypes: true });
  const paths = entries
    .filter((entry) => entry.isFile() && !entry.parentPath.endsWith("/log"))
    .map((entry) => join(entry.parentPath, entry.name));
  const contents = paths.toSorted().map(async (path) => [path, await readFile(path, "base64")] as const);
  return Object.fromEntries(await Promise.all(contents));
}

async function startLog({ folders }: SurvivorFiles) {
  const machine = new ListMachine();
  const problems: string[] = [];
  const log = new RaftReplicatedLog(
    {
      ...(await openNodeFiles(folders, systemClock)),
      stateMachine: machine,
      random: seededRandom(5),
      network: noNetwork,
      clock: systemClock,
      observer: {
        onProblem: (_role, problem) => void problems.push(problem),
        onWrite() {},
        onApply() {},
        onSnapshot() {},
      },
    },
    {
      ...survivorCluster,
      trailingEntries: 5,
      retainedSnapshots: 2,
      snapshotCompression: "zstd",
      snapshotBytesPerSecond: Infinity,
    },
  );
  await log.start();
  return { log, machine, problems };
}

async function changeLog({ folders }: SurvivorFiles, change: (log: LogStore) => Promise<void>) {
  await using log = new LogStore(await openLevelStore(join(folders.raftDir, "log")));
  await change(log);
}

describe("a recovered survivor", () => {
  it.each([{ isSplit: false }, { isSplit: true }])(
    "has everything up to the end of its log, and continues from there; separate snapshots: $isSplit",
    async ({ isSplit }) => {
      await using own = await SurvivorFiles.write({ isSplit });
      const outcome = await own.recover(true);
      expect(outcome).toMatchObject({
        type: "recovered",
        recovered: { identity: newIdentity, term: 4, vote: undefined },
        survivor: { end: survivorEnd, snapshotIndex: SNAPSHOT_INDEX, toWipe: ["b:1", "c:1", "d:1"] },
      });
      const first = await startLog(own);
      expect(first.log.status()).toMatchObject({ role: "leader", problem: undefined });
      expect(first.log.status().term).toBeGreaterThan(4);
      expect(first.log.identity).toEqual(newIdentity);
      expect(first.log.node?.membership).toEqual({ voters: ["a:1/0"], outgoing: [], learners: [] });
      expect(first.machine.applied).toEqual(allCommands);
      await first.log.propose(new TextEncoder().encode("after"), signal);
      // The log has grown by two entries: the no-op that starts the new term, and our command.
      expect(first.log.status().lastIndex).toBe(LAST_INDEX + 2);
      await first.log[Symbol.asyncDispose]();
      const second = await startLog(own);
      expect(second.machine.applied).toEqual([...allCommands, "after"]);
      await second.log[Symbol.asyncDispose]();
    },
  );

  it("sets its old state aside", async () => {
    const before = await contentOf(files);
    await files.recover(true);
    const { raftDir } = files.folders;
    const after = await contentOf(files);
    expect((await readdir(raftDir)).toSorted()).toEqual([
      "hard-state",
      "hard-state.before-recovery-1",
      "log.before-recovery-1",
      "snapshots",
      "snapshots.before-recovery-1",
      "state-version",
    ]);
    expect(after[join(raftDir, "hard-state.before-recovery-1")]).toBe(before[join(raftDir, "hard-state")]);
    const name = "snapshot-0000000000000005.bin";
    expect(after[join(raftDir, "snapshots.before-recovery-1", name)]).toBe(
      before[join(raftDir, "snapshots", name)],
    );
  });

  it("can be recovered again in the next epoch, once it has other members", async () => {
    await files.recover(true);
    await changeLog(files, async (log) => {
      const { chain, ...rest } = survivorEnd;
      const payload = new TextEncoder().encode(
        JSON.stringify({ voters: ["a:1/0"], outgoing: ["a:1/0", "b:1/20"], learners: [] }),
      );
      const entry = entryAfter({ ...rest, chain }, { term: 5, type: "membership", payload });
      await log.writeHead(newIdentity, survivorEnd);
      await log.change({ start: undefined, remove: undefined, entries: [entry] });
    });
    expect(await files.recover(true)).toMatchObject({
      recovered: {
        identity: { ...survivorIdentity, recoveryEpoch: 2 },
        witness: { index: LAST_INDEX + 1 },
      },
    });
    expect((await files.open()).machine.applied).toEqual(allCommands);
  });

  it("only describes the recovery if data loss is not accepted", async () => {
    const before = await contentOf(files);
    expect(await files.recover(false)).toMatchObject({
      type: "planned",
      survivor: { identity: survivorIdentity, term: 3, end: survivorEnd, snapshotIndex: SNAPSHOT_INDEX },
    });
    expect(await contentOf(files)).toEqual(before);
    const { storage } = await files.open();
    expect(storage).toMatchObject({ type: "open", end: survivorEnd, hardState: { vote: "b:1/0" } });
  });
});

async function flipByte(path: string, at: number): Promise<void> {
  const bytes = await readFile(path);
  bytes[at]! ^= 1;
  await writeFile(path, bytes);
}

describe("a recovery is refused without any change", () => {
  it.each<{
    name: string;
    damage: (files: SurvivorFiles) => Promise<unknown>;
    nodeName?: string;
    reason: string | RegExp;
  }>([
    {
      name: "if an acknowledged entry is missing",
      damage: (own) =>
        changeLog(own, (log) =>
          log.change({ start: undefined, remove: { from: 7, to: WITNESS_INDEX }, entries: [] }),
        ),
      reason: "reason=ACKED_LOG_LOST",
    },
    {
      name: "if the snapshot is damaged and the log starts too late",
      damage: async (own) => {
        await changeLog(own, (log) => log.compactTo(positionAt(SNAPSHOT_INDEX)));
        await flipByte(join(own.folders.snapshotsDir, "snapshots", "snapshot-0000000000000005.bin"), 20);
      },
      reason: "reason=SNAPSHOT_LOST",
    },
    {
      name: "if the hard state is gone",
      damage: (own) => rm(join(own.folders.raftDir, "hard-state")),
      reason: "reason=HARD_STATE_LOST",
    },
    {
      name: "if the log is gone",
      damage: (own) => rm(join(own.folders.raftDir, "log"), { recursive: true }),
      reason: "reason=LOG_STORE_LOST",
    },
    {
      name: "if LevelDB cannot read its files",
      damage: (own) => writeFile(join(own.folders.raftDir, "log", "CURRENT"), "nothing"),
      reason: "reason=UNREADABLE",
    },
    {
      name: "if the files belong to another node",
      damage: async () => {},
      nodeName: "b:1",
      reason: /reason=IDENTITY_DIFFERS node=a:1\/0 cluster=[0-9a-f]{32} epoch=0/u,
    },
    {
      name: "if an entry requires a newer version",
      damage: (own) =>
        changeLog(own, (log) => {
          const payload = new TextEncoder().encode(FUTURE_COMMAND);
          const entry = entryAfter(survivorEnd, { term: 4, type: "command", payload });
          return log.change({ start: undefined, remove: undefined, entries: [entry] });
        }),
      reason: "a newer version is needed",
    },
    {
      name: "if files from an earlier recovery are in the way",
      damage: (own) => writeFile(join(own.folders.raftDir, "log.before-recovery-1"), ""),
      reason: "move away the files that an earlier recovery set aside: log.before-recovery-1",
    },
    {
      name: "if an interrupted recovery left a damaged file",
      damage: (own) => writeFile(join(own.folders.raftDir, "hard-state.recovering"), "?"),
      reason: "left a damaged file: file=hard-state.recovering",
    },
  ])("$name", async ({ damage, nodeName = "a:1", reason }) => {
    await damage(files);
    const before = await contentOf(files);
    const cluster = { ...survivorCluster, nodeName };
    await expect(files.recover(true, { cluster })).rejects.toThrow(reason);
    expect(await contentOf(files)).toEqual(before);
  });

  it("if a server uses the folders", async () => {
    const before = await contentOf(files);
    await using _server = await openLevelStore(join(files.folders.raftDir, "log"));
    await expect(files.recover(true)).rejects.toThrow(KvLockedError);
    expect(await contentOf(files)).toEqual(before);
  });

  it("if the written state does not read back correctly", async () => {
    let machineCount = 0;
    // Recovery uses a second state machine to verify the state it has written. Make that machine
    // lose an entry, so that the verification fails.
    const change = (deps: RecoverNodeDeps): RecoverNodeDeps => ({
      ...deps,
      newStateMachine: () => (machineCount++ === 0 ? new ListMachine() : new ForgetfulMachine()),
    });
    await expect(files.recover(true, { change })).rejects.toThrow("does not read back correctly");
    const { storage, machine } = await files.open();
    expect(storage).toMatchObject({ type: "open", hardState: { identity: survivorIdentity } });
    expect(machine.applied).toHaveLength(SNAPSHOT_INDEX - 2);
  });
});

class ForgetfulMachine extends ListMachine {
  override capture(): Iterable<Uint8Array> {
    this.applied = this.applied.slice(1);
    return super.capture();
  }
}

/**
 * Runs a recovery until it either completes or is interrupted by the simulated process kill.
 *
 * @returns true if the recovery was interrupted.
 */
async function recoverUntil(own: SurvivorFiles, kill: Kill): Promise<boolean> {
  const change = (deps: RecoverNodeDeps): RecoverNodeDeps => ({
    ...deps,
    folders: { raft: kill.directory(deps.folders.raft), snapshots: kill.directory(deps.folders.snapshots) },
    openSnapshots: async (name) => kill.directory(await deps.openSnapshots(name)),
  });
  await own.recover(true, { change }).catch((error: unknown) => {
    if (!(error instanceof KilledError)) throw error;
  });
  return kill.hasStruck;
}

/**
 * Returns dependencies that simulate killing the process just before the old log is renamed. At
 * that point the new state has been marked as valid, but the old files are all still in place.
 */
function killedAtLogRename(deps: RecoverNodeDeps): RecoverNodeDeps {
  const { raft } = deps.folders;
  const rename = (from: string, to: string): Promise<void> =>
    from === "log" ? Promise.reject(new KilledError("killed")) : raft.rename(from, to);
  return { ...deps, folders: { ...deps.folders, raft: { ...new Kill(Infinity).directory(raft), rename } } };
}

/**
 * Opens the node's storage and returns which state it holds: "old" (from before the recovery),
 * "new" (from after the recovery) or "neither". If the node refuses to start, returns the reason
 * instead.
 */
async function startAfter(own: SurvivorFiles): Promise<string> {
  const { storage, machine } = await own.open();
  if (storage.type === "refused") return storage.reason;
  const { recoveryEpoch } = storage.hardState.identity;
  const isOld = recoveryEpoch === 0 && storage.end.index === LAST_INDEX;
  if (isOld && machine.applied.length === SNAPSHOT_INDEX - 2) return "old";
  const isNew = recoveryEpoch === 1 && storage.snapshot.index === LAST_INDEX;
  return isNew && machine.applied.join() === allCommands.join() ? "new" : "neither";
}

describe("a recovery that is killed before any change on disk", () => {
  it.each([{ isSplit: false }, { isSplit: true }])(
    "leaves the old state, or one that refuses to start until the next call completes it; separate snapshots: $isSplit",
    async ({ isSplit }) => {
      const outcomes: string[] = [];
      for (let changes = 0, hasStruck = true; hasStruck; changes++) {
        await using own = await SurvivorFiles.write({ isSplit });
        hasStruck = await recoverUntil(own, new Kill(changes));
        outcomes.push(await startAfter(own));
        // Rerun the interrupted recovery. It must succeed even if the failed startup above created
        // new files.
        if (hasStruck && outcomes.at(-1) !== "new") await own.recover(true);
        expect({ changes, after: await startAfter(own) }).toEqual({ changes, after: "new" });
      }
      expect(outcomes.filter((outcome, at) => outcome !== outcomes[at - 1])).toEqual([
        "old",
        "RECOVERY_UNFINISHED",
        "new",
      ]);
    },
    TIMEOUT_MS,
  );

  it("cannot be completed with another snapshots folder", async () => {
    await using own = await SurvivorFiles.write({ isSplit: true });
    await using other = await SurvivorFiles.write({ isSplit: true });
    await expect(own.recover(true, { change: killedAtLogRename })).rejects.toThrow(KilledError);
    const { snapshotsDir } = other.folders;
    const snapshots = await openDirectory(snapshotsDir);
    const elsewhere = (deps: RecoverNodeDeps): RecoverNodeDeps => ({
      ...deps,
      folders: { ...deps.folders, snapshots },
      openSnapshots: (name) => openDirectory(join(snapshotsDir, name)),
    });
    await expect(own.recover(true, { change: elsewhere })).rejects.toThrow(
      "use the same -metastore.raft.snapshots-dir as in the interrupted recovery: index=12",
    );
    expect(await startAfter(own)).toBe("RECOVERY_UNFINISHED");
    expect(await own.recover(true)).toMatchObject({ type: "recovered" });
    expect(await startAfter(own)).toBe("new");
  });

  it("is reported but not completed if data loss is not accepted", async () => {
    await expect(files.recover(true, { change: killedAtLogRename })).rejects.toThrow(KilledError);
    const before = await contentOf(files);
    expect(await files.recover(false)).toMatchObject({
      type: "unfinished",
      recovered: { identity: newIdentity },
    });
    expect(await contentOf(files)).toEqual(before);
    // A snapshot import must not mistake the half-recovered node for an empty node.
    const parts = await openNodeFiles(files.folders, systemClock);
    const source = folderSource(join(files.folders.snapshotsDir, "snapshots"));
    await expect(
      importSnapshot({ ...parts, stateMachine: new ListMachine() }, survivorCluster, source, signal),
    ).rejects.toThrow("the metastore is not empty");
    const { log, problems } = await startLog(files);
    expect(log.status().role).toBe("corrupt");
    expect(problems).toEqual([
      expect.stringMatching(/recovery was interrupted.* recover-metastore' again.*RECOVERY_UNFINISHED/u),
    ]);
    expect(await files.recover(true)).toMatchObject({ type: "recovered", survivor: undefined });
    expect(await startAfter(files)).toBe("new");
  });
});
