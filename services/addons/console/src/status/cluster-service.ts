import { createClient, type Transport } from "@connectrpc/connect";
import { ProcessService, type DescribeResponse } from "@hearth/proto/hearth/process/v1";
import { ClusterService, type RejectedSender } from "@hearth/proto/hearth/v1";
import { implement, toConnectError, type ServiceRegistration } from "@hearth/rpc";
import type { Clock } from "@hearth/runtime";
import { mergeHistories } from "./metric-history.ts";
import { listProcesses, type FailedCall, type ComponentName, type ProcessReports } from "./process-list.ts";

/** A process that can be asked to describe itself. */
export interface KnownProcess {
  /** The component at whose address the process was found. */
  readonly component: ComponentName;
  readonly address: string;
  readonly transport: Transport;
}

export interface Discovery {
  readonly processes: () => readonly KnownProcess[];
  /** The components that run in other processes, but whose address is not configured. */
  readonly unaddressed: readonly ComponentName[];
}

export interface ClusterDeps {
  readonly discovery: Discovery;
  /** Lists the settings of this process that differ from their defaults, without secrets. */
  readonly changedSettings: () => { name: string; value: string }[];
  readonly clock: Clock;
}

/** A process may need three seconds for its readiness checks. */
const TIMEOUT_MS = 4000;
/** Responses are cached, so that the load does not grow with the number of open browser tabs. */
const CACHE_MS = 2000;

/** Implements `hearth.v1.ClusterService`. Calls to other processes end when `closing` aborts. */
export function clusterService(deps: ClusterDeps, closing: AbortSignal): ServiceRegistration {
  const poller = new ProcessPoller(deps.discovery, deps.clock, closing);
  return implement(
    ClusterService,
    {
      listProcesses: async () => listProcesses(await poller.poll()),
      async getMetricHistory() {
        const { responses, startMs } = await poller.poll();
        return mergeHistories(
          responses.flatMap(({ history }) => history ?? []),
          startMs,
        );
      },
      async listRejectedPushes() {
        const { responses } = await poller.poll();
        const senders = mergeRejectedSenders(responses.flatMap(({ rejectedSenders }) => rejectedSenders));
        return { senders, nowMs: BigInt(Math.floor(deps.clock.nowMs())) };
      },
      listChangedSettings: () => ({ settings: deps.changedSettings() }),
    },
    { roles: "monitor" },
  );
}

type TimedReports = ProcessReports & { readonly startMs: number };

/** Asks all known processes to describe themselves. */
class ProcessPoller {
  readonly #discovery: Discovery;
  readonly #clock: Clock;
  readonly #closing: AbortSignal;
  /**
   * The name that each process last reported, under which it is listed if it becomes unreachable.
   */
  readonly #names = new WeakMap<Transport, string>();
  #latest: Promise<TimedReports> | undefined;
  #expiresMs = 0;

  constructor(discovery: Discovery, clock: Clock, closing: AbortSignal) {
    this.#discovery = discovery;
    this.#clock = clock;
    this.#closing = closing;
  }

  poll(): Promise<TimedReports> {
    if (this.#latest && this.#clock.monotonicMs() < this.#expiresMs) return this.#latest;
    this.#expiresMs = Infinity;
    this.#latest = this.#describeAll().finally(
      () => (this.#expiresMs = this.#clock.monotonicMs() + CACHE_MS),
    );
    return this.#latest;
  }

  async #describeAll(): Promise<TimedReports> {
    const { processes, unaddressed } = this.#discovery;
    const startMs = this.#clock.nowMs();
    const results = await Promise.all(processes().map((known) => this.#describe(known)));
    const byId = new Map(
      results.filter((result) => "id" in result).map((response) => [response.id, response]),
    );
    return {
      responses: [...byId.values()],
      failures: results.filter((result) => "problem" in result),
      unaddressed,
      startMs,
    };
  }

  async #describe({ component, address, transport }: KnownProcess): Promise<DescribeResponse | FailedCall> {
    try {
      const options = { timeoutMs: TIMEOUT_MS, signal: this.#closing };
      const response = await createClient(ProcessService, transport).describe({}, options);
      this.#names.set(transport, response.process?.name ?? address);
      return response;
    } catch (error) {
      return {
        name: this.#names.get(transport) ?? address,
        component,
        problem: toConnectError(error).rawMessage,
      };
    }
  }
}

const MAX_SENDERS = 100;

/**
 * Adds up the pushes of each sender that several distributors rejected as unauthorized. The most
 * recent senders come first.
 */
export function mergeRejectedSenders(senders: readonly RejectedSender[]): RejectedSender[] {
  const newestFirst = senders.toSorted((a, b) => Number(b.lastTimeMs - a.lastTimeMs));
  const groups = Map.groupBy(newestFirst, ({ reason, tokenName, address, forwardedFor, userAgent }) =>
    JSON.stringify([reason, tokenName, address, forwardedFor, userAgent]),
  );
  return [...groups.values()]
    .slice(0, MAX_SENDERS)
    .map((group) => ({ ...group[0]!, count: group.reduce((sum, { count }) => sum + count, 0n) }));
}
