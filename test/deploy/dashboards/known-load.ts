import { gzipSync } from "node:zlib";

import { systemClock } from "@hearth/runtime";
import { goCpuProfile } from "@hearth/testing";

import { TYPE } from "../../integration/deletion/deletion-client.ts";

export interface Sent {
  readonly kind: "push" | "query";
  readonly tenant: string;
  readonly endUnixMs: number;
  readonly elapsedMs: number;
  /** The size of the compressed profile, or 0 for a query. */
  readonly sizeBytes: number;
}

interface Urls {
  readonly push: readonly string[];
  readonly query: readonly string[];
}

/** Not a divisor of the scrape interval, or every scrape could fall between two requests. */
const TICK_MS = 257;
const SERVICES = 8;

/**
 * Sends pushes and queries for two tenants at fixed rates, and records those that succeed, so that
 * the dashboards can be compared with what the clients saw.
 */
export class KnownLoad implements AsyncDisposable {
  readonly succeeded: Sent[] = [];
  readonly #stop = new AbortController();
  readonly #timer: NodeJS.Timeout;

  constructor(urls: Urls) {
    let tick = 0;
    this.#timer = setInterval(() => this.#send(urls, tick++), TICK_MS);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    this.#stop.abort();
  }

  #send(urls: Urls, tick: number): void {
    const { signal } = this.#stop;
    const pick = (list: readonly string[]): string => list[tick % list.length]!;
    const tenant = tick % 3 === 0 ? "ads" : "shop";
    const profile = smallProfile(tick % SERVICES);
    const service = `service-${tick % SERVICES}`;
    void this.#record({ kind: "push", tenant, sizeBytes: profile.length }, () =>
      push(pick(urls.push), { tenant, service, profile, signal }),
    );
    // The dashboards also count the server's own queries, so ours must far outnumber those.
    void this.#record({ kind: "query", tenant, sizeBytes: 0 }, () =>
      query(pick(urls.query), { tenant, signal }),
    );
  }

  async #record(request: Omit<Sent, "endUnixMs" | "elapsedMs">, send: () => Promise<number>): Promise<void> {
    const startMs = systemClock.monotonicMs();
    if ((await send()) !== 200) return;
    this.succeeded.push({
      ...request,
      endUnixMs: systemClock.nowMs(),
      elapsedMs: systemClock.monotonicMs() - startMs,
    });
  }
}

export function smallProfile(seed = 0): Uint8Array {
  return gzipSync(goCpuProfile({ samples: 20, seed, timeNanos: systemClock.nowNanos() }));
}

interface Caller {
  readonly tenant: string;
  readonly token?: string;
  readonly signal?: AbortSignal;
}

interface PushOptions extends Caller {
  readonly service?: string;
  readonly profile?: Uint8Array;
}

/** Pushes one profile, and returns the HTTP status, or 0 if there was no response. */
export function push(url: string, options: PushOptions): Promise<number> {
  const { service = "checkout", profile = smallProfile() } = options;
  const labels = [
    { name: "__name__", value: "process_cpu" },
    { name: "service_name", value: service },
  ];
  const samples = [{ rawProfile: Buffer.from(profile).toString("base64") }];
  return post(`${url}/push.v1.PusherService/Push`, { series: [{ labels, samples }] }, options);
}

/** Queries the recent past, and returns the HTTP status, or 0 if there was no response. */
export function query(
  url: string,
  { rangeMs = 10_000, ...caller }: Caller & { readonly rangeMs?: number },
): Promise<number> {
  const body = {
    start: systemClock.nowMs() - rangeMs,
    end: systemClock.nowMs(),
    profileTypeID: TYPE,
    labelSelector: "{}",
  };
  return post(`${url}/querier.v1.QuerierService/SelectMergeStacktraces`, body, caller);
}

async function post(url: string, body: object, { tenant, token, signal }: Caller): Promise<number> {
  const headers = {
    "content-type": "application/json",
    "x-scope-orgid": tenant,
    ...(token !== undefined && { authorization: `Bearer ${token}` }),
  };
  try {
    const response = await fetch(url, {
      method: "POST",
      headers,
      body: JSON.stringify(body),
      signal: signal ?? null,
    });
    await response.arrayBuffer();
    return response.status;
  } catch {
    return 0;
  }
}
