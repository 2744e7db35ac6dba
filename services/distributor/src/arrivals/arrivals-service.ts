import type { ContextValues } from "@connectrpc/connect";
import { ResourceExhaustedError } from "@hearth/errors";
import {
  ArrivalsService,
  type ArrivalMinute,
  type ListArrivalsRequest,
  type ListArrivalsResponse,
  type ServiceArrival,
} from "@hearth/proto/hearth/v1";
import { callerKey, implement, tenantsKey, type ServiceRegistration } from "@hearth/rpc";
import { deadline, ResourcePool, type Clock } from "@hearth/runtime";
import { incomingRequestKey } from "@hearth/server";
import { onlyTenant } from "@hearth/tenancy";
import type { TenantDeletions } from "@hearth/tenant-store";
import {
  ArrivalCollector,
  listCollected,
  type ArrivalCollectorDeps,
  type ArrivalsQuery,
  type Collected,
} from "./arrival-collector.ts";

/** The limit leaves room for a cursor that has positions for 1,000 distributors. */
const MAX_REQUEST_BYTES = 64 * 1024;

/**
 * Implements `hearth.v1.ArrivalsService`, which tells a tenant whether its latest profiles were
 * accepted, dropped or rejected. It runs next to the query frontend.
 */
export function arrivalsService(
  deps: ArrivalCollectorDeps & Omit<ArrivalStreamsDeps, "collector">,
  deletions: Pick<TenantDeletions, "register">,
): ServiceRegistration {
  const collector = new ArrivalCollector(deps);
  const streams = new ArrivalStreams({ ...deps, collector });
  deletions.register("arrivals", ({ tenant }) => streams.forget(tenant));
  const registration = implement(ArrivalsService, {
    listArrivals: (request, { values, signal }) =>
      collector.list(tenantOf(values), queryOf(request, values), signal),
    watchArrivals(request, { values, signal, responseHeader }) {
      // These headers ask nginx and compressing proxies not to buffer the stream.
      responseHeader.set("X-Accel-Buffering", "no");
      responseHeader.set("Cache-Control", "private, no-store, no-transform");
      // With HTTP/2, the socket stands for this request's stream, not for the whole connection.
      const socket = values.get(incomingRequestKey)?.socket;
      return streams.watch(
        { tenant: tenantOf(values), request: queryOf(request, values), disconnect: () => socket?.destroy() },
        signal,
      );
    },
  });
  return { ...registration, roles: "read", readMaxBytes: MAX_REQUEST_BYTES };
}

function tenantOf(values: ContextValues): string {
  return onlyTenant(values.get(tenantsKey), "arrivals are listed per tenant");
}

/** The addresses of our processes are only for those who may monitor the cluster. */
function queryOf(request: ArrivalsQuery, values: ContextValues): ArrivalsQuery {
  return { ...request, hidesAddresses: values.get(callerKey)?.may("monitor") === false };
}

export interface ArrivalStreamsDeps {
  readonly collector: ArrivalCollector;
  readonly clock: Clock;
  /** Aborts when the server closes, and ends all streams. */
  readonly closing: AbortSignal;
}

export interface Watcher {
  readonly tenant: string;
  readonly request: ListArrivalsRequest;
  /** Cuts off the client. This is the only way to end a stream whose client has stopped reading. */
  readonly disconnect: () => void;
}

/** The state that all streams of a tenant share. */
interface Feed {
  collected?: Promise<Collected>;
  expiresMs: number;
}

/** Updates are sent even if nothing has arrived, so that proxies keep the connection open. */
const UPDATE_INTERVAL_MS = 2000;
/** Clients have to reconnect after this time, so that a proxy can authenticate them again. */
const MAX_STREAM_MS = 5 * 60_000;
/** How long a tenant's streams share the result of one poll of the distributors. */
const POLL_REUSE_MS = 1000;
const MAX_STREAMS = 256;
const MAX_STREAMS_PER_TENANT = 32;

/**
 * Streams arrivals (records of what became of pushed profiles) by polling the distributors. The
 * streams of a tenant share their polls, so that each distributor gets at most one call per second
 * for each tenant. A stream builds its next update only after the previous one has been consumed,
 * so updates never pile up.
 */
export class ArrivalStreams {
  readonly #deps: ArrivalStreamsDeps;
  readonly #feeds = new Map<string, Feed>();
  readonly #streams = new ResourcePool({ capacity: MAX_STREAMS, maxPerKey: MAX_STREAMS_PER_TENANT });

  constructor(deps: ArrivalStreamsDeps) {
    this.#deps = deps;
  }

  /**
   * Yields a full list, followed by updates.
   *
   * @throws {ResourceExhaustedError} if too many streams are open.
   */
  async *watch(
    { tenant, request, disconnect }: Watcher,
    signal: AbortSignal,
  ): AsyncGenerator<ListArrivalsResponse> {
    const { clock, closing, collector } = this.#deps;
    using limit = deadline(MAX_STREAM_MS, clock, AbortSignal.any([signal, closing]));
    using subscription = this.#subscribe(tenant);
    // If the client stops reading, this generator stays suspended at `yield` and `using` never
    // releases the subscription. In that case, `abandon` releases it when `limit` aborts.
    const abandon = (): void => {
      subscription[Symbol.dispose]();
      disconnect();
    };
    let previous: ListArrivalsResponse | undefined;
    while (!limit.signal.aborted) {
      const collected = await this.#poll(tenant, subscription.feed);
      await collector.yieldToOthers(tenant);
      if (limit.signal.aborted) return;
      const list = listCollected(collected, { ...request, cursor: (previous ?? request).cursor });
      limit.signal.addEventListener("abort", abandon);
      try {
        yield previous ? changesOf({ list, previous }) : list;
      } finally {
        limit.signal.removeEventListener("abort", abandon);
      }
      previous = list;
      await clock.sleep(UPDATE_INTERVAL_MS, limit.signal).catch(() => undefined);
    }
  }

  /** Makes the tenant's streams poll again, instead of sharing logs from before a deletion. */
  forget(tenant: string): void {
    delete this.#feeds.get(tenant)?.collected;
  }

  #subscribe(tenant: string): Disposable & { readonly feed: Feed } {
    const feed = this.#feeds.get(tenant) ?? { expiresMs: 0 };
    if (!this.#streams.fits(tenant, 1))
      throw new ResourceExhaustedError(
        `too many arrival streams: tenant_limit=${MAX_STREAMS_PER_TENANT} process_limit=${MAX_STREAMS}; call ListArrivals instead`,
      );
    this.#feeds.set(tenant, feed);
    this.#streams.add(tenant, 1);
    const cleanup = new DisposableStack();
    cleanup.defer(() => {
      this.#streams.add(tenant, -1);
      if (this.#streams.usedBy(tenant) === 0) this.#feeds.delete(tenant);
    });
    return Object.assign(cleanup, { feed });
  }

  #poll(tenant: string, feed: Feed): Promise<Collected> {
    const { clock, closing, collector } = this.#deps;
    if (feed.collected && clock.monotonicMs() < feed.expiresMs) return feed.collected;
    feed.expiresMs = Infinity;
    feed.collected = collector.collect(tenant, closing).finally(() => {
      feed.expiresMs = clock.monotonicMs() + POLL_REUSE_MS;
    });
    return feed.collected;
  }
}

/** Returns `list` without the services and per-minute counts that are unchanged from `previous`. */
function changesOf({
  list,
  previous,
}: Record<"list" | "previous", ListArrivalsResponse>): ListArrivalsResponse {
  const services = new Set(previous.services.map(serviceKey));
  const minutes = new Set(previous.minutes.map(minuteKey));
  return {
    ...list,
    services: list.services.filter((service) => !services.has(serviceKey(service))),
    minutes: list.minutes.filter((minute) => !minutes.has(minuteKey(minute))),
  };
}

function serviceKey({ timeMs, acceptedTimeMs, reason, serviceName }: ServiceArrival): string {
  return `${timeMs} ${acceptedTimeMs} ${reason} ${serviceName}`;
}

function minuteKey({ startMs, counts }: ArrivalMinute): string {
  return `${startMs} ${counts.map(({ reason, profileCount }) => `${reason}=${profileCount}`).join()}`;
}
