import { createClient, type Transport } from "@connectrpc/connect";
import { changedSettings } from "@hearth/config";
import { ProcessService, type DescribeResponse } from "@hearth/proto/hearth/process/v1";
import { ClusterService } from "@hearth/proto/hearth/v1";
import { implement, toConnectError, type ServiceRegistration } from "@hearth/rpc";
import type { Clock } from "@hearth/runtime";
import { addressSettings } from "../../../standalone/src/address-settings.ts";
import type { ProcessContext } from "../../../standalone/src/process-context.ts";
import { schemas } from "../../../standalone/src/settings.ts";
import { mergeHistories } from "./metric-history.ts";
import { listProcesses, type FailedCall, type PartName, type Survey } from "./process-list.ts";

interface Target {
  readonly part: PartName;
  readonly address: string;
  readonly transport: Transport;
}

interface Discovery {
  readonly targets: () => readonly Target[];
  readonly unaddressed: readonly PartName[];
}

/** A process may need three seconds for its readiness checks. */
const TIMEOUT_MS = 4000;
/**
 * A survey's result is reused for this long, so that the load does not grow with the number of open
 * browser tabs.
 */
const SHARING_MS = 2000;

/** Implements `hearth.v1.ClusterService`. Calls to other processes end when `closing` aborts. */
export async function clusterService(
  context: ProcessContext,
  closing: AbortSignal,
): Promise<ServiceRegistration> {
  const surveyor = new Surveyor(await discover(context), context.clock, closing);
  return implement(ClusterService, {
    listProcesses: async () => listProcesses(await surveyor.survey()),
    async getMetricHistory() {
      const { responses, startMs } = await surveyor.survey();
      return mergeHistories(
        responses.flatMap(({ history }) => history ?? []),
        startMs,
      );
    },
    listChangedSettings: () => ({ settings: changedSettings(schemas, context.settings) }),
  });
}

async function discover(context: ProcessContext): Promise<Discovery> {
  const own: Target = { part: "query-frontend", address: "in process", transport: context.inProcess() };
  const sources = [() => [own]];
  const unaddressed: PartName[] = [];
  for (const [part, address] of remoteAddresses(context)) {
    if (address === "") {
      unaddressed.push(part);
      continue;
    }
    const pool = await context.openPool(address);
    sources.push(() =>
      pool.members.map((member) => ({ part, address: member.address.id, transport: member })),
    );
  }
  return { targets: () => sources.flatMap((source) => source()), unaddressed };
}

/**
 * Returns the address of each part that runs in other processes. The address is "" if it has not
 * been configured.
 */
function remoteAddresses(context: ProcessContext): Map<PartName, string> {
  const { distributor, segmentWriter, metastore, queryBackend } = context.settings.addresses;
  const addresses = new Map<PartName, string>();
  if (distributor !== "" || !context.runs("distributor") || context.metastoreHasPeers)
    addresses.set("distributor", distributor);
  // A query frontend works without the segment writers' address, so the operator may never have set
  // it. We therefore trust the default address only if this process also runs a distributor.
  const isGuess =
    segmentWriter === addressSettings.fields.segmentWriter.default && !context.runs("distributor");
  if (!context.runs("segment-writer")) addresses.set("segment-writer", isGuess ? "" : segmentWriter);
  if (!context.runs("metastore")) addresses.set("metastore", metastore);
  if (!context.runs("query-backend")) addresses.set("query-backend", queryBackend);
  return addresses;
}

type TimedSurvey = Survey & { readonly startMs: number };

/** Asks all known processes to describe themselves. */
class Surveyor {
  readonly #discovery: Discovery;
  readonly #clock: Clock;
  readonly #closing: AbortSignal;
  /**
   * The name that each process last reported, under which it is listed if it becomes unreachable.
   */
  readonly #names = new WeakMap<Transport, string>();
  #latest: Promise<TimedSurvey> | undefined;
  #expiresMs = 0;

  constructor(discovery: Discovery, clock: Clock, closing: AbortSignal) {
    this.#discovery = discovery;
    this.#clock = clock;
    this.#closing = closing;
  }

  survey(): Promise<TimedSurvey> {
    if (this.#latest && this.#clock.monotonicMs() < this.#expiresMs) return this.#latest;
    this.#expiresMs = Infinity;
    this.#latest = this.#askAll().finally(() => (this.#expiresMs = this.#clock.monotonicMs() + SHARING_MS));
    return this.#latest;
  }

  async #askAll(): Promise<TimedSurvey> {
    const { targets, unaddressed } = this.#discovery;
    const startMs = this.#clock.nowMs();
    const results = await Promise.all(targets().map((target) => this.#ask(target)));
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

  async #ask({ part, address, transport }: Target): Promise<DescribeResponse | FailedCall> {
    try {
      const options = { timeoutMs: TIMEOUT_MS, signal: this.#closing };
      const response = await createClient(ProcessService, transport).describe({}, options);
      this.#names.set(transport, response.process?.name ?? address);
      return response;
    } catch (error) {
      return { name: this.#names.get(transport) ?? address, part, problem: toConnectError(error).rawMessage };
    }
  }
}
