import { systemClock } from "@hearth/runtime";
import { buildPprof } from "@hearth/testing";

import { valueOf, type Ledger, type Points, type ProfileKey } from "./ledger.ts";

const ORIGIN_MS = Date.UTC(2026, 2, 2, 10);
const TYPE = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
export const TENANT = "durability";

/**
 * The pause between consecutive pushes. These tests check durability, so they do not need maximum
 * throughput.
 */
const PAUSE_MS = 20;
const PAUSE_AFTER_FAILURE_MS = 100;

/** Thrown when the server returns an error or does not respond. */
export class RequestFailedError extends Error {
  override readonly name = "RequestFailedError";
  /** The HTTP status, or undefined if the server did not respond. */
  readonly status: number | undefined;

  constructor(message: string, options: ErrorOptions & { readonly status?: number }) {
    super(message, options);
    this.status = options.status;
  }
}

export interface RequestOptions {
  /**
   * The base timestamp that `ProfileKey.second` counts from. The default is a fixed date in the
   * past, so override it if the server enforces a maximum profile age.
   */
  readonly originMs?: number;
  readonly signal?: AbortSignal;
  /** Sent as a bearer token. */
  readonly token?: string | undefined;
}

/**
 * Keeps sending pushes of one to three profiles until a push fails, and returns the error.
 * Acknowledged profiles are recorded in the ledger.
 */
export async function pushUntilItFails(
  url: string,
  service: string,
  ledger: Ledger,
): Promise<RequestFailedError> {
  for (let round = 0; ; round++) {
    const keys = Array.from({ length: 1 + (round % 3) }, () => ledger.send(service));
    try {
      await push(url, keys);
    } catch (error) {
      if (error instanceof RequestFailedError) return error;
      throw error;
    }
    for (const key of keys) ledger.acknowledge(key);
  }
}

/**
 * Keeps sending pushes until `isOver` returns true. A failed push is not retried here. Its profiles
 * stay unacknowledged in the ledger, so that they can be resent later.
 */
export async function pushUntil(
  isOver: () => boolean,
  { url, service, ledger }: { url: string; service: string; ledger: Ledger },
): Promise<void> {
  for (let round = 0; !isOver(); round++) {
    const keys = Array.from({ length: 1 + (round % 3) }, () => ledger.send(service));
    try {
      await push(url, keys);
      for (const key of keys) ledger.acknowledge(key);
      await systemClock.sleep(PAUSE_MS);
    } catch (error) {
      if (!(error instanceof RequestFailedError)) throw error;
      await systemClock.sleep(PAUSE_AFTER_FAILURE_MS);
    }
  }
}

/**
 * Pushes the given profiles and waits for the server to acknowledge them. The profiles must all
 * belong to the same service.
 */
export async function push(
  url: string,
  keys: readonly ProfileKey[],
  { originMs = ORIGIN_MS, ...options }: RequestOptions = {},
): Promise<void> {
  const samples = keys.map((key) => ({
    rawProfile: Buffer.from(profileOf(key, originMs)).toString("base64"),
    // Without an ID, a retry would count again after a crash or on another distributor.
    ID: `second-${key.second}`,
  }));
  const labels = [
    { name: "__name__", value: "process_cpu" },
    { name: "service_name", value: keys[0]?.service ?? "" },
  ];
  await call(url, "push.v1.PusherService/Push", { series: [{ labels, samples }] }, options);
}

/**
 * The stored data of one service, as reported by three different queries. All three should add up
 * to the same total.
 */
export interface Stored {
  readonly points: Points;
  readonly flameGraphTotal: number;
  readonly profileTotal: number;
  /** The server's warning that the results are incomplete, if it sent one. */
  readonly warning?: string;
}

export async function queryStored(
  url: string,
  service: string,
  lastSecond: number,
  { originMs = ORIGIN_MS, ...options }: RequestOptions = {},
): Promise<Stored> {
  const query = {
    start: originMs,
    end: originMs + (lastSecond + 10) * 1000,
    profileTypeID: TYPE,
    labelSelector: `{service_name="${service}"}`,
  };
  const responses = [
    await call(
      url,
      "querier.v1.QuerierService/SelectSeries",
      { ...query, step: 1, aggregation: "TIME_SERIES_AGGREGATION_TYPE_SUM" },
      options,
    ),
    await call(url, "querier.v1.QuerierService/SelectMergeStacktraces", query, options),
    await call(url, "querier.v1.QuerierService/SelectMergeProfile", query, options),
  ] as const;
  const series = responses[0].body as SeriesResponse;
  const flame = responses[1].body as FlameGraphResponse;
  const profile = responses[2].body as ProfileResponse;
  const warning = responses.find((response) => response.warning !== null)?.warning;
  const points = (series.series ?? []).flatMap((each) => each.points ?? []);
  const values = (profile.sample ?? []).map(({ value }) => Number(value?.[0] ?? 0));
  return {
    points: new Map(points.map(({ timestamp, value = 0 }) => [(Number(timestamp) - originMs) / 1000, value])),
    flameGraphTotal: Number(flame.flamegraph?.total ?? 0),
    profileTotal: values.reduce((sum, value) => sum + value, 0),
    ...(typeof warning === "string" && { warning }),
  };
}

interface SeriesResponse {
  readonly series?: readonly {
    readonly points?: readonly { readonly timestamp: string; readonly value?: number }[];
  }[];
}

interface FlameGraphResponse {
  readonly flamegraph?: { readonly total?: string };
}

interface ProfileResponse {
  readonly sample?: readonly { readonly value?: readonly string[] }[];
}

function profileOf(key: ProfileKey, originMs: number): Uint8Array {
  return buildPprof({
    sampleTypes: [["cpu", "nanoseconds"]],
    periodType: ["cpu", "nanoseconds"],
    period: 1,
    timeNanos: BigInt(originMs + key.second * 1000) * 1_000_000n,
    samples: [{ stack: [`leaf${key.second % 7}`, key.service, "main"], values: [valueOf(key)] }],
  });
}

interface Response {
  readonly body: unknown;
  readonly warning: string | null;
}

/**
 * Calls a Connect method with a JSON body, and returns the parsed response along with any warning
 * header.
 *
 * @throws {RequestFailedError} if there is no response or the status is not 200.
 */
async function call(
  url: string,
  method: string,
  body: unknown,
  { signal, token }: RequestOptions,
): Promise<Response> {
  const request = {
    method: "POST",
    headers: {
      "content-type": "application/json",
      "x-scope-orgid": TENANT,
      ...(token !== undefined && { authorization: `Bearer ${token}` }),
    },
    body: JSON.stringify(body),
    signal: signal ?? null,
  };
  try {
    const response = await fetch(`${url}/${method}`, request);
    const text = await response.text();
    if (response.status === 200)
      return { body: JSON.parse(text), warning: response.headers.get("x-hearth-warning") };
    throw new RequestFailedError(`${method} returned status ${response.status}: ${text.slice(0, 500)}`, {
      status: response.status,
    });
  } catch (error) {
    if (error instanceof RequestFailedError) throw error;
    const { cause } = error as Error;
    throw new RequestFailedError(`${method} got no response: ${String(cause ?? error)}`, { cause: error });
  }
}
