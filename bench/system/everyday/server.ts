import { Agent, type IncomingMessage, request, type RequestOptions } from "node:http";
import { gunzipSync } from "node:zlib";
import { systemClock } from "@hearth/runtime";

import { waitUntil } from "../../../test/support/wait-until.ts";
import { startCpuTimer } from "../../support/process-cpu.ts";
import { sum } from "../../support/statistics.ts";
import type { PreparedProfile } from "./load.ts";
import type { Target } from "./options.ts";
import type { Bounds, Question, Scope } from "./questions.ts";

const MAX_PRINTED_FAULTS = 5;
const HEADERS = { "content-type": "application/proto", "x-scope-orgid": "bench" };
const PUSH: RequestOptions = {
  agent: new Agent({ keepAlive: true, maxSockets: 1024 }),
  headers: HEADERS,
  timeout: 300_000,
};
/** Like Grafana's data source, queries use protobuf with gzip, on connections of their own. */
const QUERY: RequestOptions = {
  agent: new Agent({ keepAlive: true, timeout: 30_000 }),
  headers: { ...HEADERS, "accept-encoding": "gzip" },
  timeout: 120_000,
};

export interface Timing {
  /** The latency until the last byte of the response. */
  readonly ms: number;
  /** The CPU time of the whole server meanwhile, including ingest and compaction. */
  readonly cpuMs: number;
  /** The end on the system's monotonic clock, which locates the query in a CPU profile. */
  readonly endedNs: number;
}

export interface TimedProfile {
  readonly profile: PreparedProfile;
  readonly unixMs: number;
}

interface Push extends TimedProfile {
  /** This monotonic time is infinite until the server acknowledges the push. */
  acknowledgedAtMs: number;
}

interface HttpResponse {
  /** The status is 0 if the request failed. The body then holds the error. */
  readonly status: number;
  readonly body: Buffer;
  readonly isGzip: boolean;
  readonly ms: number;
}

/** Calls one server, checks its responses against what it was sent, and keeps its measurements. */
export class Server {
  readonly target: Target;
  /** The keys of `timings` and `figures` are the titles of the report's rows. */
  timings: Record<string, Timing[]> = {};
  readonly figures: Record<string, number> = {};
  acknowledgementsMs: number[] = [];
  /** Counts wrong responses and failed pushes. */
  faultCount = 0;
  digest = 0;
  readonly #pushes: Push[] = [];

  constructor(target: Target) {
    this.target = target;
  }

  get pushCount(): number {
    return this.#pushes.length;
  }

  /** @throws if the server is not ready within a minute. */
  async waitUntilReady(): Promise<void> {
    const { url } = this.target;
    const isReady = async (): Promise<boolean> =>
      (await call(`${url}/ready`, { timeout: 2000 })).status === 200;
    await waitUntil(isReady, { timeoutMs: 60_000, what: () => `${url} is ready` });
  }

  /** Sends `body`, the request that holds `profiles`. A failure counts as a fault. */
  async push(profiles: readonly TimedProfile[], body: Uint8Array): Promise<void> {
    const pushes = profiles.map((each) => ({ ...each, acknowledgedAtMs: Infinity }));
    this.#pushes.push(...pushes);
    const url = `${this.target.pushUrl ?? this.target.url}/push.v1.PusherService/Push`;
    let response = await call(url, PUSH, body);
    // A server may close an idle connection just when we use it.
    if (response.status === 0) response = await call(url, PUSH, body);
    try {
      contentOf(response);
      for (const push of pushes) push.acknowledgedAtMs = systemClock.monotonicMs();
      this.acknowledgementsMs.push(response.ms);
    } catch (error) {
      this.#noteFault("push", error);
    }
  }

  /**
   * Sends all questions at once, and records them as one timing under `title`. The responses are
   * decompressed and checked only after the timing has ended.
   *
   * @returns the correct responses. Each other one counts as a fault.
   */
  async ask(title: string, ...questions: Question[]): Promise<Uint8Array[]> {
    const { url, pid } = this.target;
    const usedCpuMs = startCpuTimer(pid);
    const askedAtMs = systemClock.monotonicMs();
    const responses = await Promise.all(
      questions.map(({ method, body }) => call(`${url}/querier.v1.QuerierService/${method}`, QUERY, body)),
    );
    const ms = systemClock.monotonicMs() - askedAtMs;
    (this.timings[title] ??= []).push({ ms, cpuMs: usedCpuMs(), endedNs: Number(process.hrtime.bigint()) });
    return questions.flatMap((question, index) => {
      try {
        const content = contentOf(responses[index]!);
        question.check(content, (scope) => this.#boundsOf(scope, askedAtMs));
        return [content];
      } catch (error) {
        this.#noteFault(title, error);
        return [];
      }
    });
  }

  /** Runs `work`, and discards the timings of its questions. Their faults still count. */
  async untimed(work: () => Promise<void>): Promise<void> {
    const { timings } = this;
    this.timings = {};
    await work();
    this.timings = timings;
  }

  /** A response may omit pushes that were in flight, and profiles at the very end of its range. */
  #boundsOf({ service, kind, startUnixMs, endUnixMs }: Scope, askedAtMs: number): Bounds {
    const possible = this.#pushes
      .filter(
        ({ profile }) => profile.kind === kind && (service === undefined || profile.service === service),
      )
      .filter(({ unixMs }) => unixMs >= startUnixMs && unixMs <= endUnixMs);
    const required = possible.filter((push) => push.acknowledgedAtMs < askedAtMs && push.unixMs < endUnixMs);
    const totalOf = (pushes: readonly Push[]): number => sum(pushes.map(({ profile }) => profile.total));
    return { min: totalOf(required), max: totalOf(possible) };
  }

  #noteFault(title: string, error: unknown): void {
    if (++this.faultCount > MAX_PRINTED_FAULTS) return;
    console.log(`WRONG ${this.target.name}: ${title}: ${(error as Error).message}`);
  }
}

/** Makes a request. `fetch` would decompress the response within the measured time. */
async function call(url: string, options: RequestOptions, body?: Uint8Array): Promise<HttpResponse> {
  const startMs = systemClock.monotonicMs();
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const outgoing = request(url, { ...options, method: body ? "POST" : "GET" }, resolve);
      outgoing.on("timeout", () => outgoing.destroy(new Error("timed out")));
      outgoing.on("error", reject).end(body);
    });
    return {
      status: response.statusCode ?? 0,
      body: Buffer.concat(await response.toArray()),
      isGzip: response.headers["content-encoding"] === "gzip",
      ms: systemClock.monotonicMs() - startMs,
    };
  } catch (error) {
    return { status: 0, body: Buffer.from(String(error)), isGzip: false, ms: NaN };
  }
}

/** Returns the uncompressed body, or throws if the request has failed. */
function contentOf({ status, body, isGzip }: HttpResponse): Uint8Array {
  const content = isGzip ? gunzipSync(body) : body;
  if (status !== 200) throw new Error(`status=${status} body=${content.toString("utf8", 0, 200)}`);
  return content;
}
