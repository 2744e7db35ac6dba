import { Readable } from "node:stream";
import { Agent, EnvHttpProxyAgent, type buildConnector, type Dispatcher } from "undici";

import type { ByteRange } from "../object-store.ts";
import { readBody, slicesOf } from "./body.ts";

/** Header names are in lowercase. */
export type HeaderMap = Readonly<Record<string, string>>;

export interface HttpRequest {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  readonly origin: string;
  /** Encoded path and query. */
  readonly path: string;
  readonly headers: HeaderMap;
  readonly body?: Uint8Array | undefined;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: HeaderMap;
  readonly body: Uint8Array;
}

export interface HttpOptions {
  readonly connect?: buildConnector.BuildOptions;
  /** 0 for no limit. */
  readonly maxConnections?: number;
}

const LOOPBACK = /^(?:localhost|127\.[\d.]+|\[::1\])$/u;
/** AWS closes idle connections after about 20 seconds. Closing first avoids failed requests. */
const IDLE_CONNECTION_MS = 15_000;

/** Pooled connections to a storage service. They go through `HTTPS_PROXY` unless it is local. */
export class HttpClient implements AsyncDisposable {
  readonly #agent: Dispatcher;

  constructor(endpoint: string, { connect = {}, maxConnections = 0 }: HttpOptions = {}) {
    const options = { connect, connections: maxConnections || null, keepAliveTimeout: IDLE_CONNECTION_MS };
    const isLocal = LOOPBACK.test(URL.parse(endpoint)?.hostname ?? "");
    this.#agent = isLocal ? new Agent(options) : new EnvHttpProxyAgent({ ...options, requestTls: connect });
  }

  /** Returns the complete response, whatever its status. */
  async send({ body, headers, ...target }: HttpRequest, signal: AbortSignal): Promise<HttpResponse> {
    const response = await this.#agent.request({
      ...target,
      headers: {
        ...headers,
        "user-agent": "hearth",
        ...(body ? { "content-length": String(body.length) } : {}),
      },
      body: body?.length ? Readable.from(slicesOf(body)) : null,
      signal,
    });
    return {
      status: response.statusCode,
      headers: response.headers as HeaderMap,
      body: await readBody(response.body),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#agent.destroy();
  }
}

export function rangeHeader(range: ByteRange | undefined): HeaderMap {
  return range ? { range: `bytes=${range.offset}-${range.offset + range.length - 1}` } : {};
}

/** Returns the query with its `?`, leaving out parameters that have no value. */
export function queryString(query: Readonly<Record<string, string | undefined>>): string {
  const pairs = Object.entries(query).flatMap(([name, value]) => (value ? [`${name}=${encode(value)}`] : []));
  return pairs.length > 0 ? `?${pairs.join("&")}` : "";
}

/** Percent-encodes everything but the unreserved characters of RFC 3986, as signatures require. */
export function encode(text: string): string {
  return encodeURIComponent(text).replaceAll(
    /[!'()*]/gu,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}
