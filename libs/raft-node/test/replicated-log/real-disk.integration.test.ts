import { cp, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { openLevelStore } from "../../src/kv-store/level-store.ts";
import { scaleLimits, seededRandom, systemClock, systemRandom } from "@hearth/runtime";
import { openDirectory } from "../../src/disk/directory.ts";
import { noNetwork, RaftReplicatedLog } from "../../src/node/raft-replicated-log.ts";
import { SnapshotStore } from "../../src/replicated-log/snapshot-store.ts";
import { ListMachine } from "../support/list-machine.ts";

/** Number of single-bit errors to test per file. */
const FLIPS_PER_FILE = 6;
const { signal } = new AbortController();

interface Node extends AsyncDisposable {
  readonly log: RaftReplicatedLog<number>;
  readonly machine: ListMachine;
}

async function startNode(folder: string, initialPeers = ["node"]): Promise<Node> {
  const machine = new ListMachine();
  const directory = await openDirectory(folder);
  const snapshots = await openDirectory(join(folder, "snapshots"));
  const log = new RaftReplicatedLog(
    {
      openKv: () => openLevelStore(join(folder, "log")),
      directory,
      snapshots: new SnapshotStore({ directory: snapshots, clock: systemClock }),
      stateMachine: machine,
      random: systemRandom,
      network: noNetwork,
      clock: systemClock,
      observer: { onProblem() {}, onWrite() {}, onApply() {}, onSnapshot() {} },
    },
    {
      clusterName: "test",
      nodeName: "node",
      initialPeers,
      trailingEntries: 5,
      retainedSnapshots: 2,
      snapshotCompression: "zstd",
      snapshotBytesPerSecond: Infinity,
    },
  );
  await log.start();
  return { log, machine, [Symbol.asyncDispose]: () => log[Symbol.asyncDispose]() };
}

let workspace: string;
let original: string;
const acknowledged: string[] = [];

async function propose(node: Node, count: number): Promise<void> {
  for (let left = count; left > 0; left--) {
    const command = `command ${acknowledged.length} ${"x".repeat(300)}`;
    await node.log.propose(new TextEncoder().encode(command), signal);
    acknowledged.push(command);
  }
}

/**
 * Starts and stops the node three times to produce a realistic set of files. Afterwards there are
 * LevelDB tables, a LevelDB log and two snapshots, with Raft entries both before and after the
 * snapshots.
 */
beforeAll(async () => {
  workspace = await mkdtemp(join(tmpdir(), "metastore-disk-"));
  original = join(workspace, "original");
  for (let life = 0; life < 3; life++) {
    await using node = await startNode(original);
    await propose(node, 20);
    if (life < 2) await node.log.takeSnapshot(signal);
  }
});
afterAll(() => rm(workspace, { recursive: true }));

async function filesOf(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  return files.map((entry) => join(entry.parentPath, entry.name).slice(folder.length + 1)).toSorted();
}

/** Starts a node on a corrupt copy of the files, and returns a short description of the outcome. */
async function startCorrupt(corrupt: (folder: string) => Promise<void>): Promise<string> {
  const folder = join(workspace, "corrupt");
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder);
  await cp(original, folder, { recursive: true });
  await corrupt(folder);
  await using node = await startNode(folder);
  const { role } = node.log.status();
  if (role === "corrupt") return "refused";
  if (role !== "leader") return role;
  const isWhole = node.machine.applied.join() === acknowledged.join();
  if (!isWhole) return "wrong state";
  await node.log.propose(new TextEncoder().encode("after"), signal);
  return "harmless";
}

describe("a node on a real disk", () => {
  it("finds all its data after a restart", async () => {
    expect(await startCorrupt(async () => {})).toBe("harmless");
  });

  it("applies every command of a log that is larger than its cache", async () => {
    using cleanup = new DisposableStack();
    cleanup.defer(() => scaleLimits(Infinity));
    // The smallest cache has 8 MiB.
    scaleLimits(1);
    const commands = Array.from({ length: 12 }, (_, n) => n.toString(16).repeat(2 ** 20));
    {
      await using node = await startNode(join(workspace, "large"));
      for (const command of commands) await node.log.propose(Buffer.from(command), signal);
    }
    await using node = await startNode(join(workspace, "large"));
    expect(node.machine.applied.map((command) => commands.indexOf(command))).toEqual([...commands.keys()]);
  }, 60_000);

  it("refuses to start with a flipped bit in any file, unless it does no harm", async () => {
    const random = seededRandom(20_260_101);
    const outcomes = new Set<string>();
    for (const file of await filesOf(original)) {
      for (let flip = 0; flip < FLIPS_PER_FILE; flip++) {
        const position = random.next();
        const outcome = await startCorrupt(async (folder) => {
          const bytes = await readFile(join(folder, file));
          const bit = Math.floor(position * bytes.length * 8);
          if (bytes.length > 0) bytes[Math.floor(bit / 8)]! ^= 1 << (bit % 8);
          await writeFile(join(folder, file), bytes);
        });
        expect({ file, position, outcome }).toMatchObject({
          outcome: expect.stringMatching(/^(?:harmless|refused)$/),
        });
        outcomes.add(outcome);
      }
    }
    expect([...outcomes].toSorted()).toEqual(["harmless", "refused"]);
  });

  it("refuses to start with a missing or truncated file, unless it does no harm", async () => {
    const outcomes = new Set<string>();
    for (const file of await filesOf(original)) {
      for (const corruption of ["removed", "halved", "emptied"]) {
        const outcome = await startCorrupt(async (folder) => {
          const path = join(folder, file);
          const bytes = await readFile(path);
          if (corruption === "removed") await rm(path);
          else await writeFile(path, bytes.subarray(0, corruption === "halved" ? bytes.length / 2 : 0));
        });
        expect({ file, corruption, outcome }).toMatchObject({
          outcome: expect.stringMatching(/^(?:harmless|refused)$/),
        });
        outcomes.add(outcome);
      }
    }
    expect([...outcomes].toSorted()).toEqual(["harmless", "refused"]);
  });
});

describe("a node whose list of peers changes before its first snapshot", () => {
  it("does not leave its group to lead alone", async () => {
    const folder = join(workspace, "shrunk");
    await (await startNode(folder, ["node", "second", "third"]))[Symbol.asyncDispose]();
    await expect(startNode(folder)).rejects.toThrow("-metastore.raft.bootstrap-peers");
    await using node = await startNode(folder, ["third", "second", "node"]);
    expect(node.log.node?.membership.voters).toHaveLength(3);
  });

  it("remains the only voter until the new peers have joined", async () => {
    const folder = join(workspace, "grown");
    await (await startNode(folder))[Symbol.asyncDispose]();
    await using node = await startNode(folder, ["node", "second", "third"]);
    expect(node.log.node?.membership.voters).toEqual(["node/0"]);
  });
});
