import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";

import { openLevelStore } from "../../../src/kv-store/level-store.ts";
import { requestMetrics } from "@hearth/rpc";
import { systemClock, systemRandom } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";

import { openDirectory } from "../../../src/disk/directory.ts";
import type { VerdictReport } from "../../../src/check/member-check.ts";
import { RaftGroup } from "../../../src/group/raft-group.ts";
import { SnapshotStore } from "../../../src/replicated-log/snapshot-store.ts";
import type { Outcome, StateMachine, StateRestore } from "../../../src/replicated-log/replicated-log.ts";
import { freePorts } from "@hearth/testing";

const POLL_MS = 10;
const CHECK_MS = 20;
export const CHECKPOINT_ENTRIES = 10;

/**
 * A state machine that keeps a running sum. Each command is two bytes: a command version and the
 * number to add. The result of applying a command is the command's version.
 */
export class AddingMachine implements StateMachine<number> {
  sum = 0;
  /**
   * If true, this state machine adds an extra 1 for every command, so that the node diverges from
   * the rest of the group.
   */
  isWrong = false;
  readonly #version: number;

  /** Creates a machine that can apply commands up to the given version. */
  constructor(version = 1) {
    this.#version = version;
  }

  apply([version = 0, value = 0]: Uint8Array): Outcome<number> {
    if (version > this.#version) return { type: "unsupported", reason: "a newer version is needed" };
    this.sum += this.isWrong ? value + 1 : value;
    return { type: "applied", result: version };
  }

  digest(): string {
    return crc32(String(this.sum)).toString(16);
  }

  capture(): Iterable<Uint8Array> {
    return [new TextEncoder().encode(String(this.sum))];
  }

  restore(): StateRestore {
    let sum = 0;
    return {
      add: (frame) => void (sum = Number(new TextDecoder().decode(frame))),
      finish: () => void (this.sum = sum),
    };
  }
}

export interface SmallNode {
  readonly name: string;
  readonly machine: AddingMachine;
  readonly group: RaftGroup<number>;
  readonly snapshots: SnapshotStore;
  /** The results of the state comparisons that this node ran while it was the leader. */
  readonly reports: VerdictReport[];
}

/**
 * Runs Raft nodes that use real disks and sockets but a simple test state machine. The nodes
 * compare their states many times per second.
 */
export class SmallGroups implements AsyncDisposable {
  readonly #folder: string;
  readonly names: readonly string[];
  readonly #nodes = new Map<string, SmallNode>();

  static async create(): Promise<SmallGroups> {
    const folder = await mkdtemp(join(tmpdir(), "small-groups-"));
    return new SmallGroups(
      folder,
      (await freePorts(3)).map((port) => `127.0.0.1:${port}`),
    );
  }

  private constructor(folder: string, names: readonly string[]) {
    this.#folder = folder;
    this.names = names;
  }

  get nodes(): readonly SmallNode[] {
    return [...this.#nodes.values()];
  }

  /**
   * Starts a node, reusing its files if it has run before.
   *
   * @param version - the newest command version that the node supports.
   */
  async start(name: string, version = 1): Promise<SmallNode> {
    const folder = join(this.#folder, name.replace(":", "-"));
    await mkdir(folder, { recursive: true });
    const directory = await openDirectory(folder);
    const snapshotsDirectory = await openDirectory(join(folder, "snapshots"));
    const snapshots = new SnapshotStore({ directory: snapshotsDirectory, clock: systemClock });
    const machine = new AddingMachine(version);
    const reports: VerdictReport[] = [];
    const group = new RaftGroup<number>(
      {
        services: () => [],
        directory,
        snapshotsDirectory,
        openKv: () => openLevelStore(join(folder, "log")),
        snapshots,
        stateMachine: machine,
        versions: { oldest: 1, newest: version },
        clock: systemClock,
        random: systemRandom,
        logger: noopLogger,
        requestMetrics: requestMetrics(new MetricRegistry()),
        observer: { onProblem() {}, onWrite() {}, onApply() {}, onSnapshot() {} },
        transportObserver: { onFrame() {}, onDropped() {}, onRejected() {} },
        onVerdict: (report) => void reports.push(report),
        onFailure: (task, error) => {
          throw new Error(`task ${task} failed`, { cause: error });
        },
      },
      {
        clusterName: "test",
        nodeName: name,
        initialPeers: this.names,
        listen: { host: "127.0.0.1", port: Number(name.split(":")[1]) },
        tls: undefined,
        trailingEntries: 5,
        checkpointEntries: CHECKPOINT_ENTRIES,
        checkEveryMs: CHECK_MS,
        retainedSnapshots: 1,
        snapshotCompression: "none",
        snapshotBytesPerSecond: Infinity,
      },
    );
    const node = { name, machine, group, snapshots, reports };
    this.#nodes.set(name, node);
    await group.start(new AbortController().signal);
    return node;
  }

  async startAll(version = 1): Promise<void> {
    await Promise.all(this.names.map((name) => this.start(name, version)));
  }

  async stop({ name, group }: SmallNode): Promise<void> {
    this.#nodes.delete(name);
    await group[Symbol.asyncDispose]();
  }

  /** Deletes the files of a stopped node. */
  async wipe(name: string): Promise<void> {
    await rm(join(this.#folder, name.replace(":", "-")), { recursive: true });
  }

  /** Waits for a leader that can accept proposals. */
  async leader(): Promise<SmallNode> {
    for (;;) {
      const leader = this.nodes.find(({ group }) => group.log.status().role === "leader");
      if (leader) return leader;
      await systemClock.sleep(POLL_MS);
    }
  }

  /**
   * Proposes a `[version, value]` command to the leader, retrying until it has been applied.
   *
   * @returns the version of the command that was applied.
   */
  async propose(command: (leader: SmallNode) => readonly [version: number, value: number]): Promise<number> {
    for (;;) {
      const leader = await this.leader();
      try {
        return await leader.group.log.propose(Uint8Array.from(command(leader)), new AbortController().signal);
      } catch {
        await systemClock.sleep(POLL_MS);
      }
    }
  }

  async addTo(checkpoints: number): Promise<void> {
    for (let left = checkpoints * CHECKPOINT_ENTRIES; left > 0; left--) await this.propose(() => [1, 1]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => this.stop(node)));
    await rm(this.#folder, { recursive: true, force: true });
  }
}

export async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await systemClock.sleep(POLL_MS);
}
