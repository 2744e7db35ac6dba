import { hostname } from "node:os";
import { create } from "@bufbuild/protobuf";
import type { RejectedSender } from "@hearth/auth";
import { BLOCK_FORMATS } from "@hearth/block/format-versions";
import { thisBuild } from "@hearth/config";
import { ProcessService } from "@hearth/proto/hearth/process/v1";
import { ProcessSchema, ProcessState, type Process } from "@hearth/proto/hearth/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";
import { type Clock, type Random, TaskGroup } from "@hearth/runtime";
import type { Readiness, ReadinessScope } from "@hearth/server";
import { gauge, type Logger, type MetricRegistry } from "@hearth/telemetry";
import { HeartbeatTable, sendHeartbeatsUntil, type Member, type HeartbeatSenders } from "./heartbeats.ts";
import { MetricHistory, type MetricSnapshot } from "./metric-history.ts";
import { COMPONENTS, type ComponentName } from "./process-list.ts";

const MAX_HEARTBEAT_BYTES = 8192;
const MAX_PROBLEM_LENGTH = 1000;
/** Every machine has these addresses, so they would not tell machines apart. */
const ORDINARY_HOSTS: ReadonlySet<string> = new Set(["", "0.0.0.0", "::", "localhost", "127.0.0.1", "::1"]);

export interface ProcessStatusDeps {
  readonly runs: (component: ComponentName) => boolean;
  readonly readiness: Pick<Readiness, "evaluate">;
  /** Lists the senders whose pushes this process has rejected because of their credentials. */
  readonly rejectedSenders: () => readonly RejectedSender[];
  /** If this process leads the metastore, says why its index is behind the bucket, if it is. */
  readonly indexProblem: () => string | undefined;
  /** Whether this process is the whole installation. */
  readonly isSingleProcess: boolean;
  /** Connects to all metastore nodes. It is called only if this process sends heartbeats. */
  readonly openMetastores: () => Promise<() => readonly Member[]>;
  /** Connects to the remote query backends, if any, to ask which block format they read. */
  readonly openBackends: () => Promise<{ ask(signal: AbortSignal): Promise<number> } | undefined>;
  readonly clock: Clock;
  readonly random: Random;
  readonly registry: MetricRegistry;
  readonly logger: Logger;
}

/**
 * Describes this process to query frontends, and receives the heartbeats of other processes. Every
 * process has one. Dispose of it before the connections to the metastore close.
 */
export class ProcessStatus implements AsyncDisposable {
  readonly #deps: ProcessStatusDeps;
  readonly #history: MetricHistory;
  readonly #heartbeats: HeartbeatTable;
  readonly #tasks: TaskGroup;
  readonly #components: ComponentName[];
  readonly #id: string;
  #name = hostname();

  constructor(deps: ProcessStatusDeps) {
    this.#deps = deps;
    this.#history = new MetricHistory(deps.registry, deps.clock);
    this.#heartbeats = new HeartbeatTable(deps.clock);
    this.#tasks = new TaskGroup((name, error) => deps.logger.error("task failed", { name, error }));
    this.#components = COMPONENTS.filter((component) => deps.runs(component));
    this.#id = deps.random.next().toString(36).slice(2);
    const { time } = deps.registry.define({
      time: gauge("clock_timestamp_seconds", "What the clock of this process showed during the scrape."),
    });
    deps.registry.onScrape(() => time.set(deps.clock.nowMs() / 1000));
  }

  get service(): ServiceRegistration {
    const registration = implement(ProcessService, {
      describe: async () => {
        const snapshot = await this.#history.measure();
        const history = this.#history.upTo(snapshot);
        const process = await this.#describe("all", snapshot);
        const rejectedSenders = this.#deps.rejectedSenders().map(({ count, lastUnixMs, ...sender }) => ({
          ...sender,
          count: BigInt(count),
          lastTimeMs: BigInt(Math.floor(lastUnixMs)),
        }));
        return { id: this.#id, process, history, heartbeats: this.#heartbeats.read(), rejectedSenders };
      },
      heartbeat: (request) => this.#heartbeats.record(request),
      getBlockFormat: () => ({ blockFormat: BLOCK_FORMATS.newest }),
    });
    return { ...registration, readMaxBytes: MAX_HEARTBEAT_BYTES };
  }

  /** Returns the processes that send heartbeats to this one, or undefined if there are no others. */
  senders(): HeartbeatSenders | undefined {
    return this.#deps.isSingleProcess ? undefined : this.#heartbeats.senders();
  }

  /**
   * Starts recording metrics. A process that runs a compaction worker or a query frontend also
   * starts sending heartbeats, because no address setting lets other processes discover it.
   */
  async start(listener: { readonly host: string; readonly port: number }): Promise<void> {
    const { clock, runs, isSingleProcess, openMetastores, openBackends } = this.#deps;
    this.#name = processName(listener);
    this.#tasks.spawn("metric history", (stop) => this.#history.recordUntil(stop));
    if (isSingleProcess || !(runs("compaction-worker") || runs("query-frontend"))) return;
    const metastores = await openMetastores();
    const backends = await openBackends();
    const blockFormat = async (stop: AbortSignal) => backends?.ask(stop) ?? BLOCK_FORMATS.newest;
    const describe = async (scope: ReadinessScope) => this.#describe(scope, await this.#history.measure());
    this.#tasks.spawn("heartbeats", (stop) =>
      sendHeartbeatsUntil({ metastores, describe, blockFormat, clock }, stop),
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#tasks.stop();
  }

  async #describe(scope: ReadinessScope, snapshot: MetricSnapshot): Promise<Process> {
    const failed = (await this.#deps.readiness.evaluate(scope)).find(({ ready }) => !ready);
    return create(ProcessSchema, {
      name: this.#name,
      components: this.#components,
      state: failed ? ProcessState.NOT_READY : ProcessState.READY,
      problem: failed ? `${failed.name}: ${failed.reason}`.slice(0, MAX_PROBLEM_LENGTH) : "",
      indexProblem: this.#deps.indexProblem()?.slice(0, MAX_PROBLEM_LENGTH) ?? "",
      version: thisBuild.version,
      uptimeMs: BigInt(Math.round(process.uptime() * 1000)),
      memoryBytes: BigInt(process.memoryUsage.rss()),
      isMetastoreLeader: snapshot.leader > 0,
      corruptBlockCount: snapshot.corruptBlocks,
      timeMs: BigInt(Math.floor(this.#deps.clock.nowMs())),
    });
  }
}

/**
 * Returns the name that identifies a process in lists. Processes on one machine can have the same
 * port if each listens on an address of its own, so such an address replaces the machine's name.
 */
export function processName({ host, port }: { readonly host: string; readonly port: number }): string {
  if (ORDINARY_HOSTS.has(host)) return `${hostname()}:${port}`;
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
