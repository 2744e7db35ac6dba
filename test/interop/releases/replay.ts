import { setImmediate as nextIteration } from "node:timers/promises";

import { fromJsonString, type DescMessage, type MessageShape } from "@bufbuild/protobuf";

import { ListChangesResponseSchema, type ServiceChanges } from "@hearth/proto/hearth/v1";
import { mapAhead, retry, Semaphore, systemClock, systemRandom } from "@hearth/runtime";
import { MINUTE_MS } from "@hearth/runtime/time-units";

/** How long each version runs in a replayed history. */
export const SIDE_MS = 15 * MINUTE_MS;
/** Releases fall on multiples of this, so that the result does not depend on the time of day. */
const ALIGNMENT_MS = 5 * MINUTE_MS;
/** A push waits for the next flush, so many have to be under way at once. */
const CONCURRENT_PUSHES = 96;
/** Replays that run side by side share the limit, because each push needs a connection. */
const pushes = new Semaphore(CONCURRENT_PUSHES);
const RETRIES = {
  attempts: 30,
  minBackoffMs: 200,
  maxBackoffMs: 5000,
  isRetryable: (error: unknown) => error instanceof BusyError,
};

export interface Target {
  readonly url: string;
  readonly tenant?: string | undefined;
}

/** One recorded profile, which can be sent as if it had been taken at another time. */
export interface Clip {
  readonly pod: string;
  readonly startMs: number;
  readonly durationMs: number;
  request(timeMs: number, labels: ReplayLabels): HttpRequest;
}

export interface ReplayLabels {
  readonly service_name: string;
  readonly version?: string;
}

export interface HttpRequest {
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: Uint8Array<ArrayBuffer> | string | FormData;
}

/** A clip, and its time since the start of its version. */
export interface TimedClip {
  readonly clip: Clip;
  readonly offsetMs: number;
}

/** The history of a service in which version 2.0.0 replaces version 1.0.0. */
export interface History {
  readonly serviceName: string;
  /** The type to ask about. If it is empty, Hearth checks its default types. */
  readonly profileType: string;
  readonly before: readonly TimedClip[];
  readonly after: readonly TimedClip[];
}

class BusyError extends Error {}

/** Repeats each pod's clips, in order and at their recorded distances, until a side is full. */
export function looped(clips: readonly Clip[]): TimedClip[] {
  return byPod(clips).flatMap(({ own, startMs, lengthMs }) =>
    Array.from({ length: Math.ceil(SIDE_MS / lengthMs) }, (_, round) =>
      own.map((clip) => ({ clip, offsetMs: round * lengthMs + clip.startMs - startMs })),
    )
      .flat()
      .filter(({ offsetMs }) => offsetMs < SIDE_MS),
  );
}

/** Spreads each pod's clips over a side. This is for gauges, where a loop would undo a leak. */
export function stretched(clips: readonly Clip[]): TimedClip[] {
  return byPod(clips).flatMap(({ own }) =>
    own.map((clip, index) => ({ clip, offsetMs: Math.floor((index * SIDE_MS) / own.length) })),
  );
}

function byPod(clips: readonly Clip[]): { own: Clip[]; startMs: number; lengthMs: number }[] {
  return [...Map.groupBy(clips, ({ pod }) => pod).values()].map((own) => {
    const startMs = Math.min(...own.map((clip) => clip.startMs));
    const endMs = Math.max(...own.map((clip) => clip.startMs + clip.durationMs));
    return { own, startMs, lengthMs: endMs - startMs };
  });
}

/** Sends a history that ends shortly before `nowMs`, and returns its entries in `ListChanges`. */
export async function replay(
  target: Target,
  { serviceName, profileType, before, after }: History,
  nowMs: number,
  signal: AbortSignal,
): Promise<ServiceChanges[]> {
  const end = nowMs - (nowMs % ALIGNMENT_MS);
  const start = end - 2 * SIDE_MS;
  const labels = (version: string): ReplayLabels => ({ service_name: serviceName, version });
  function* requests(): Generator<HttpRequest> {
    for (const { clip, offsetMs } of before) yield clip.request(start + offsetMs, labels("1.0.0"));
    for (const { clip, offsetMs } of after) yield clip.request(start + SIDE_MS + offsetMs, labels("2.0.0"));
  }
  await postAll(target, requests(), signal);
  const call = {
    method: "hearth.v1.AnalysisService/ListChanges",
    request: { profileTypeId: profileType, labelSelector: `{service_name="${serviceName}"}`, start, end },
    response: ListChangesResponseSchema,
  };
  const list = async (): Promise<ServiceChanges[]> => {
    const { services, pendingChecks } = await ask(target, call, signal);
    // A check that has not run would pass for one that raised no alarm.
    if (pendingChecks > 0) throw new BusyError(`${pendingChecks} checks of ${serviceName} have not run`);
    if (services.length === 0) throw new Error(`ListChanges does not list ${serviceName}`);
    return services;
  };
  return retry(list, RETRIES, { clock: systemClock, random: systemRandom }, signal);
}

/**
 * Takes one request per iteration of the event loop. Pass an iterator that builds them on demand:
 * while this process is blocked, its new connections stay silent, and the server closes them.
 */
export async function postAll(
  target: Target,
  requests: Iterable<HttpRequest>,
  signal: AbortSignal,
): Promise<void> {
  async function* paced(): AsyncGenerator<HttpRequest> {
    for (const request of requests) yield await nextIteration(request);
  }
  const push = (request: HttpRequest): Promise<string> => pushes.run(() => post(target, request, signal));
  await Array.fromAsync(mapAhead(paced(), CONCURRENT_PUSHES, push));
}

export async function ask<Response extends DescMessage>(
  target: Target,
  call: { readonly method: string; readonly request: object; readonly response: Response },
  signal: AbortSignal,
): Promise<MessageShape<Response>> {
  const headers = { "content-type": "application/json" };
  const text = await post(
    target,
    { path: `/${call.method}`, headers, body: JSON.stringify(call.request) },
    signal,
  );
  return fromJsonString(call.response, text);
}

function post({ url, tenant }: Target, request: HttpRequest, signal: AbortSignal): Promise<string> {
  const headers = { ...request.headers, ...(tenant === undefined ? {} : { "x-scope-orgid": tenant }) };
  const attempt = async (): Promise<string> => {
    const response = await fetch(url + request.path, { method: "POST", headers, body: request.body });
    const text = await response.text();
    if (response.ok) return text;
    const message = `${request.path.split("?")[0]} returned ${response.status}: ${text}`;
    throw [429, 503].includes(response.status) ? new BusyError(message) : new Error(message);
  };
  return retry(attempt, RETRIES, { clock: systemClock, random: systemRandom }, signal);
}
