import { type Clock, type Random, seededRandom, TaskGroup } from "@hearth/runtime";
import { type Logger, MetricRegistry } from "@hearth/telemetry";
import { UnavailableError } from "@hearth/errors";
import type { ObjectStore } from "@hearth/object-store";
import type { Transport } from "@connectrpc/connect";
import { inProcessTransport } from "@hearth/rpc";
import type { AgeLimits, Cutoffs } from "../../../services/metastore/src/leader/retention/cutoffs.ts";
import type { MetastoreSettings } from "../../../services/metastore/src/config.ts";
import type { MetastoreState } from "../../../services/metastore/src/state/metastore-state.ts";
import { MetastoreStateMachine } from "../../../services/metastore/src/state/metastore-state-machine.ts";
import {
  type Components,
  type OpenNode,
  createComponents,
} from "../../../services/metastore/src/components.ts";
import { STATE_VERSION } from "../../../services/metastore/src/state/command-codec.ts";
import { metastoreMetrics } from "../../../services/metastore/src/metrics/metrics.ts";
import type { IndexGap } from "../../../services/metastore/src/recovery/completeness.ts";
import { startLeaderLoops } from "../../../services/metastore/src/leader/leader-loops.ts";

export interface ServerDeps extends AgeLimits {
  readonly objectStore: ObjectStore;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Called after each command. */
  readonly onChange: () => void;
}

/** A metastore keeps the frames of a snapshot and the file `complete-until` on its disk. */
export interface IndexFiles {
  readonly frames: readonly Uint8Array[];
  readonly progressFile: Uint8Array;
}

export const NO_FILES: IndexFiles = {
  frames: [...new MetastoreStateMachine().capture()],
  progressFile: new Uint8Array(),
};

const metrics = metastoreMetrics(new MetricRegistry());

let lastVersion = 0;

/**
 * The real components and loops of a metastore's leader, on a log that applies each command at
 * once. A follower shares its state, but knows only what the leader tells it about the bucket.
 */
export class Server {
  readonly transport: Transport;
  readonly cutoffs: Cutoffs;
  /** The server crashes when it has applied this many more commands. */
  commandsLeft = Infinity;
  term = 1;
  /** Differs for each state of each server. */
  version = ++lastVersion;
  readonly #nodes: Readonly<Record<"leader" | "follower", Components>>;
  readonly #stateMachine = new MetastoreStateMachine();
  readonly #tasks: TaskGroup;
  #progressFile: Uint8Array;
  #failure: unknown;

  constructor(deps: ServerDeps, settings: MetastoreSettings, files: IndexFiles) {
    const stateMachine = this.#stateMachine;
    const restore = stateMachine.restore();
    for (const frame of files.frames) restore.add(frame);
    restore.finish();
    this.#progressFile = files.progressFile;
    const tasks = new TaskGroup((_, error) => (this.#failure = error));
    this.#tasks = tasks;
    const group = { log: this.#log("leader", deps.onChange), commandVersion: STATE_VERSION };
    const node = {
      ...deps,
      group,
      stateMachine,
      directory: this.#directory(),
      metrics,
      tasks,
      peerNames: () => [],
    };
    const parts = createComponents(node as unknown as OpenNode, settings);
    this.transport = inProcessTransport(parts.services, []);
    this.cutoffs = parts.cutoffs;
    const { catchUp, ownership } = parts;
    const mayCleanUp = async (signal: AbortSignal) => (await ownership.confirm(signal)) && catchUp.hasBlocks;
    startLeaderLoops(
      tasks,
      { ...deps, ...parts, metrics, stateMachine, mayCleanUp, leadsCurrentNodes: () => true },
      settings,
    );
    const follower = createComponents(
      {
        ...node,
        group: { ...group, log: this.#log("follower", deps.onChange) },
        random: seededRandom(1),
        directory: { ...node.directory, create: () => Promise.reject(new Error("nobody reads this file")) },
        connectPeer: () => ({ ...this.transport, async [Symbol.asyncDispose]() {} }),
      } as unknown as OpenNode,
      settings,
    );
    this.#nodes = { leader: parts, follower };
    for (const each of [parts, follower]) {
      tasks.spawn("catch-up", async (stop) => {
        await each.catchUp.start(this.state.now.wallMs, stop);
        await each.ownership.confirm(stop);
        await each.catchUp.keepUpUntil(stop);
      });
      tasks.spawn("bucket owner", (stop) => each.ownership.watchUntil(stop));
    }
  }

  /** Returns the nodes whose reads would succeed now, with what they say the index may lack. */
  answeringNodes(): { name: string; gap: IndexGap | undefined }[] {
    return Object.entries(this.#tasks.signal.aborted ? {} : (this.#nodes ?? {})).flatMap(
      ([name, { catchUp, ownership }]) => {
        const { hasDeletions, gap } = catchUp.progress;
        return hasDeletions && ownership.problem === undefined ? [{ name, gap }] : [];
      },
    );
  }

  get state(): MetastoreState {
    if (this.#failure) throw this.#failure;
    return this.#stateMachine.state;
  }

  files(): IndexFiles {
    return { frames: [...this.#stateMachine.capture()], progressFile: this.#progressFile };
  }

  stop(): Promise<void> {
    return this.#tasks.stop();
  }

  #log(role: "leader" | "follower", onChange: () => void) {
    return {
      isSuspended: false,
      status: () => ({ role, term: this.term }),
      node: { status: () => ({ leader: "leader" }) },
      readIndex: async () => {},
      propose: async (command: Uint8Array) => {
        if (this.commandsLeft-- <= 0) throw new UnavailableError("the server has crashed");
        const result = this.state.apply(command);
        this.version = ++lastVersion;
        onChange();
        return result;
      },
    };
  }

  /** Only the progress file is read and written. */
  #directory() {
    const file = {
      readAt: async () => this.#progressFile,
      writeAt: async (_: number, bytes: Uint8Array) => void (this.#progressFile = bytes),
      async sync() {},
      async [Symbol.asyncDispose]() {},
    };
    return { open: async () => file, create: async () => file, async rename() {} };
  }
}
