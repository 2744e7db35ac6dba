import { request } from "node:http";
import { gzipSync } from "node:zlib";

import { systemClock } from "@hearth/runtime";
import { buildPprof, type PprofSketch, type SampleSketch } from "@hearth/testing";

import { bearer } from "../../integration/access/guarded-server.ts";

export const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
export const QUERIER = "querier.v1.QuerierService";
/** Only this much of a response is kept, because attacks ask for very large ones. */
const KEPT_BYTES = 1 << 20;
const MAX_TRIES = 60;

export interface RawResponse {
  /** The HTTP status, or the error code if there was no complete response. */
  readonly status: number | string;
  readonly text: string;
  /** The server sends this if the result is incomplete. */
  readonly warning?: string | undefined;
}

export interface ClientOptions {
  readonly url: string;
  /** Each tenant has one token with all of its roles. An unauthenticated client has no tenant. */
  readonly tenant: string | undefined;
  /** The address on the loopback network from which the client connects. */
  readonly address: string;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** Calls the server, each time on a new connection, and counts what happens. */
export class Client {
  readonly options: ClientOptions;
  /** How often each outcome occurred, and the first text that came with it. */
  readonly outcomes = new Map<string, { count: number; readonly example: string }>();

  constructor(options: ClientOptions) {
    this.options = options;
  }

  get credentials(): { authorization?: string } {
    return this.options.tenant === undefined ? {} : bearer(this.options.tenant);
  }

  note(outcome: string, example = ""): void {
    const entry = this.outcomes.get(outcome) ?? { count: 0, example };
    entry.count++;
    this.outcomes.set(outcome, entry);
  }

  /** Sends a GET, or a POST if there is a body. Anything but bytes is sent as JSON. */
  async call(path: string, body?: object, headers: Record<string, string> = {}): Promise<RawResponse> {
    const response = await this.#send(path, body, headers);
    const name = path.split(/[/?]/u, 2)[path.startsWith("ingest") ? 0 : 1] ?? path;
    if (!this.options.signal.aborted) this.note(`${name} ${response.status}`, response.text.slice(0, 300));
    return response;
  }

  /** Like {@link call}, but retries while the server is busy, for data that an attack relies on. */
  async insist(path: string, body: object): Promise<void> {
    for (let tries = 0; tries < MAX_TRIES; tries++) {
      const { status } = await this.call(path, body);
      if (typeof status === "number" && status !== 429 && status < 500) return;
      await this.pause(1_000);
    }
  }

  /** @throws if the run ends first. */
  pause(ms: number): Promise<void> {
    return systemClock.sleep(ms, this.options.signal);
  }

  #send(path: string, body: object | undefined, headers: Record<string, string>): Promise<RawResponse> {
    const { url, address, timeoutMs, signal } = this.options;
    const isJson = body !== undefined && !(body instanceof Uint8Array);
    const sent = request(`${url}/${path}`, {
      method: body === undefined ? "GET" : "POST",
      headers: { ...this.credentials, ...(isJson && { "content-type": "application/json" }), ...headers },
      agent: false,
      localAddress: address,
      timeout: timeoutMs,
      signal,
    });
    return new Promise((resolve) => {
      const fail = ({ code, message }: NodeJS.ErrnoException): void =>
        resolve({ status: code ?? message, text: "" });
      sent.on("error", fail).on("timeout", () => sent.destroy(new Error("timeout")));
      sent.on("response", (response) => {
        let text = "";
        response.setEncoding("utf8").on("error", fail);
        response.on("data", (part: string) => (text += text.length < KEPT_BYTES ? part : ""));
        const warning = response.headersDistinct["x-hearth-warning"]?.[0];
        response.on("end", () => resolve({ status: response.statusCode!, text, warning }));
      });
      sent.end(isJson ? JSON.stringify(body) : body);
    });
  }
}

export function lastHour(): { start: number; end: number } {
  const nowMs = systemClock.nowMs();
  return { start: nowMs - 3_600_000, end: nowMs + 60_000 };
}

export function ingestPath(service: string, format = "pprof"): string {
  return `ingest?name=${service}&format=${format}`;
}

export function selectorOf(service: string): string {
  return `{service_name="${service}"}`;
}

export function flameGraphOf(client: Client, service: string): Promise<RawResponse> {
  const query = { ...lastHour(), profileTypeID: CPU, labelSelector: selectorOf(service) };
  return client.call(`${QUERIER}/SelectMergeStacktraces`, query);
}

/** Returns a compressed CPU profile. It has no time, so the server uses that of its arrival. */
export function cpuProfile(samples: readonly SampleSketch[], changes: Partial<PprofSketch> = {}): Buffer {
  const type = ["cpu", "nanoseconds"] as const;
  return gzipSync(buildPprof({ sampleTypes: [type], periodType: type, period: 1, samples, ...changes }));
}

export function times<Item>(count: number, make: (index: number) => Item): Item[] {
  return Array.from({ length: count }, (_, index) => make(index));
}
