import { create } from "@bufbuild/protobuf";
import { createClient, type Transport } from "@connectrpc/connect";
import { ArrivalLogService, type ReadLogResponse } from "@hearth/proto/hearth/distributor/v1";
import {
  ListArrivalsRequestSchema,
  ListArrivalsResponseSchema,
  type ListArrivalsRequest,
  type ListArrivalsResponse,
} from "@hearth/proto/hearth/v1";
import { toConnectError } from "@hearth/rpc";
import { type Clock, yieldToEventLoop, KeyedSemaphore } from "@hearth/runtime";
import { decodeCursor, encodeCursor, selectArrivals, summarizeLogs, type LogSummary } from "./merge-logs.ts";

export interface KnownDistributors {
  readonly members: readonly { readonly address: string; readonly transport: Transport }[];
  /** If set, explains why `members` may be incomplete. */
  readonly problem?: string | undefined;
}

/** With `hidesAddresses`, the response omits the addresses of distributors that did not respond. */
export type ArrivalsQuery = ListArrivalsRequest & { readonly hidesAddresses?: boolean };

export interface ArrivalCollectorDeps {
  readonly distributors: () => KnownDistributors;
  readonly clock: Pick<Clock, "nowMs">;
}

export interface Collected {
  readonly logs: readonly ReadLogResponse[];
  readonly summary: LogSummary;
  readonly nowMs: number;
  readonly missing: { address: string; problem: string }[];
}

/** How long to wait for a distributor before responding without it. */
const TIMEOUT_MS = 3000;

/**
 * Collects a tenant's arrivals (records of accepted, dropped and rejected profiles) from all
 * distributors. It runs next to the query frontend.
 */
export class ArrivalCollector {
  readonly #deps: ArrivalCollectorDeps;
  readonly #fairQueue = new KeyedSemaphore({ perKey: 1, total: 1 });

  constructor(deps: ArrivalCollectorDeps) {
    this.#deps = deps;
  }

  /**
   * Lists the arrivals at all distributors that respond in time. The response also names the
   * distributors that did not respond.
   *
   * @throws {InvalidArgumentError} if the cursor is invalid.
   */
  async list(
    tenant: string,
    request: ArrivalsQuery = create(ListArrivalsRequestSchema),
    signal?: AbortSignal,
  ): Promise<ListArrivalsResponse> {
    await this.yieldToOthers(tenant);
    return listCollected(await this.collect(tenant, signal), request);
  }

  /**
   * Lets only one caller continue per iteration of the event loop. Encoding a full list takes
   * milliseconds, so encoding the lists of many callers in a row would block the thread.
   */
  yieldToOthers(tenant: string): Promise<void> {
    return this.#fairQueue.run(tenant, yieldToEventLoop);
  }

  /** Reads the tenant's log at every distributor. Failed calls are listed in `missing`. */
  async collect(tenant: string, signal: AbortSignal | undefined): Promise<Collected> {
    const { members, problem } = this.#deps.distributors();
    const options = { timeoutMs: TIMEOUT_MS, ...(signal && { signal }) };
    const results = await Promise.all(
      members.map(({ address, transport }) =>
        createClient(ArrivalLogService, transport)
          .readLog({ tenant }, options)
          .catch((error: unknown) => ({ address, problem: toConnectError(error).rawMessage })),
      ),
    );
    // A distributor that is known under two addresses must count only once.
    const logsById = new Map<string, ReadLogResponse>();
    const missing = problem ? [{ address: "", problem }] : [];
    for (const result of results) {
      if ("problem" in result) missing.push(result);
      else if (result.logId !== "") logsById.set(result.logId, result);
    }
    const logs = [...logsById.values()];
    return { logs, summary: summarizeLogs(logs), missing, nowMs: this.#deps.clock.nowMs() };
  }
}

/**
 * Serves `request` from logs that have already been collected.
 *
 * @throws {InvalidArgumentError} if the cursor is invalid.
 */
export function listCollected(
  { logs, summary, missing, nowMs }: Collected,
  request: ArrivalsQuery,
): ListArrivalsResponse {
  const cursor = decodeCursor(request.cursor);
  // Keep the positions in the logs that we could not read, so that their arrivals are not listed
  // again when the distributors return.
  const next = new Map(missing.length > 0 ? cursor : []);
  for (const { logId, sequence } of logs) {
    // Streams reuse logs that were collected earlier, so a log may be older than the client's
    // cursor. The cursor must not move backward in that case.
    const seen = cursor.get(logId) ?? 0n;
    next.set(logId, seen > sequence ? seen : sequence);
  }
  return create(ListArrivalsResponseSchema, {
    ...summary,
    arrivals: selectArrivals(logs, { ...request, cursor }),
    cursor: encodeCursor(next),
    missingDistributors: request.hidesAddresses ? missing.map((each) => ({ ...each, address: "" })) : missing,
    nowMs: BigInt(nowMs),
  });
}
