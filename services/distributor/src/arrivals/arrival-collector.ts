import { create } from "@bufbuild/protobuf";
import { createClient, type Transport } from "@connectrpc/connect";
import { InvalidArgumentError } from "@hearth/errors";
import { ArrivalLogService, type ReadLogResponse } from "@hearth/proto/hearth/distributor/v1";
import {
  ArrivalsService,
  ListArrivalsRequestSchema,
  ListArrivalsResponseSchema,
  type ListArrivalsRequest,
  type ListArrivalsResponse,
} from "@hearth/proto/hearth/v1";
import { implement, tenantsKey, toConnectError, type ServiceRegistration } from "@hearth/rpc";
import type { Clock } from "@hearth/runtime";
import { decodeCursor, encodeCursor } from "./cursor.ts";
import { mergeLogs } from "./merge-logs.ts";

export interface KnownDistributors {
  readonly members: readonly { readonly address: string; readonly transport: Transport }[];
  /** Why there may be distributors that are not among the members. */
  readonly problem?: string | undefined;
}

export interface ArrivalCollectorDeps {
  readonly distributors: () => KnownDistributors;
  readonly clock: Pick<Clock, "nowMs">;
}

interface Collected {
  /** The logs by ID, so that a distributor that is known under two addresses counts only once. */
  readonly logs: Map<string, ReadLogResponse>;
  readonly missing: { address: string; problem: string }[];
}

/** How long to wait for a distributor before responding without it. */
const TIMEOUT_MS = 3000;

/** Collects a tenant's arrivals from all distributors. It runs next to the query frontend. */
export class ArrivalCollector {
  readonly #deps: ArrivalCollectorDeps;

  constructor(deps: ArrivalCollectorDeps) {
    this.#deps = deps;
  }

  get service(): ServiceRegistration {
    return implement(ArrivalsService, {
      listArrivals: (request, { values, signal }) => this.list(values.get(tenantsKey), request, signal),
    });
  }

  /**
   * Lists the arrivals at all distributors that respond in time, and names those that do not.
   *
   * @throws {InvalidArgumentError} if the cursor is invalid, or if there are several tenants.
   */
  async list(
    tenants: readonly string[],
    request: ListArrivalsRequest = create(ListArrivalsRequestSchema),
    signal?: AbortSignal,
  ): Promise<ListArrivalsResponse> {
    const [tenant] = tenants;
    if (tenant === undefined || tenants.length > 1)
      throw new InvalidArgumentError(
        `arrivals are listed per tenant: tenants=${tenants.length}; name one in X-Scope-OrgID`,
      );
    const cursor = decodeCursor(request.cursor);
    const { logs, missing } = await this.#collect(tenant, signal);
    // Keep the positions in the logs that we could not read, so that their arrivals are not listed
    // again when the distributors return.
    const next = new Map(missing.length > 0 ? cursor : []);
    for (const { logId, sequence } of logs.values()) next.set(logId, sequence);
    return create(ListArrivalsResponseSchema, {
      ...mergeLogs([...logs.values()], { ...request, cursor }),
      cursor: encodeCursor(next),
      missingDistributors: missing,
      nowMs: BigInt(this.#deps.clock.nowMs()),
    });
  }

  async #collect(tenant: string, signal: AbortSignal | undefined): Promise<Collected> {
    const { members, problem } = this.#deps.distributors();
    const options = { timeoutMs: TIMEOUT_MS, ...(signal && { signal }) };
    const results = await Promise.all(
      members.map(({ address, transport }) =>
        createClient(ArrivalLogService, transport)
          .readLog({ tenant }, options)
          .catch((error: unknown) => ({ address, problem: toConnectError(error).rawMessage })),
      ),
    );
    const collected: Collected = { logs: new Map(), missing: problem ? [{ address: "", problem }] : [] };
    for (const result of results) {
      if ("problem" in result) collected.missing.push(result);
      else if (result.logId !== "") collected.logs.set(result.logId, result);
    }
    return collected;
  }
}
