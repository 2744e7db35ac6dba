import { hostname } from "node:os";
import { create } from "@bufbuild/protobuf";
import { thisBuild } from "@hearth/config";
import { ProcessService } from "@hearth/proto/hearth/process/v1";
import { ProcessSchema, ProcessState, type Process } from "@hearth/proto/hearth/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";
import { TaskGroup } from "@hearth/runtime";
import type { Readiness, ReadinessScope } from "@hearth/server";
import type { ProcessContext } from "../../../standalone/src/process-context.ts";
import { version } from "../../../standalone/src/version.ts";
import { HeartbeatTable, sendHeartbeatsUntil } from "./heartbeats.ts";
import { MetricHistory, type Reading } from "./metric-history.ts";
import { PARTS, type PartName } from "./process-list.ts";

const MAX_HEARTBEAT_BYTES = 8192;
const MAX_PROBLEM_LENGTH = 1000;

/** Describes this process to query frontends, and receives the heartbeats of other processes. */
export class ProcessStatus {
  readonly #context: ProcessContext;
  readonly #readiness: () => Readiness;
  readonly #history: MetricHistory;
  readonly #heartbeats: HeartbeatTable;
  readonly #parts: PartName[];
  readonly #id: string;
  #name = hostname();

  constructor(context: ProcessContext, readiness: () => Readiness) {
    this.#context = context;
    this.#readiness = readiness;
    this.#history = new MetricHistory(context.registry, context.clock);
    this.#heartbeats = new HeartbeatTable(context.clock);
    this.#parts = PARTS.filter((part) => context.runs(part));
    this.#id = context.random.next().toString(36).slice(2);
  }

  get service(): ServiceRegistration {
    const registration = implement(ProcessService, {
      describe: async () => {
        const reading = await this.#history.measure();
        const history = this.#history.upTo(reading);
        const process = await this.#describe("all", reading);
        return { id: this.#id, process, history, heartbeats: this.#heartbeats.read() };
      },
      heartbeat: (request) => this.#heartbeats.record(request),
    });
    return { ...registration, readMaxBytes: MAX_HEARTBEAT_BYTES };
  }

  /**
   * Starts recording metrics. A process that runs only compaction workers or query frontends also
   * starts sending heartbeats, because no address setting lets other processes discover it.
   */
  async start(httpPort: number): Promise<void> {
    const { clock, logger, resources, settings } = this.#context;
    this.#name = `${hostname()}:${httpPort}`;
    // These tasks must stop before the parts and their connections close. `context.tasks` would
    // stop them too late, so they get their own group.
    const tasks = new TaskGroup((name, error) => logger.error("task failed", { name, error }));
    resources.defer(() => tasks.stop());
    tasks.spawn("metric history", (stop) => this.#history.recordUntil(stop));
    const hasAddress = this.#parts.some((part) => part !== "compaction-worker" && part !== "query-frontend");
    if (hasAddress || this.#parts.length === 0) return;
    const metastore = await this.#context.openPool(settings.addresses.metastore);
    const describe = async (scope: ReadinessScope) => this.#describe(scope, await this.#history.measure());
    tasks.spawn("heartbeats", (stop) => sendHeartbeatsUntil({ metastore, describe, clock }, stop));
  }

  async #describe(scope: ReadinessScope, reading: Reading): Promise<Process> {
    const failed = (await this.#readiness().evaluate(scope)).find(({ ready }) => !ready);
    return create(ProcessSchema, {
      name: this.#name,
      parts: this.#parts,
      state: failed ? ProcessState.NOT_READY : ProcessState.READY,
      problem: failed ? `${failed.name}: ${failed.reason}`.slice(0, MAX_PROBLEM_LENGTH) : "",
      version: thisBuild.version,
      uptimeMs: BigInt(Math.round(process.uptime() * 1000)),
      memoryBytes: BigInt(process.memoryUsage.rss()),
      isMetastoreLeader: reading.leader > 0,
      damagedBlockCount: reading.damagedBlocks,
    });
  }
}
