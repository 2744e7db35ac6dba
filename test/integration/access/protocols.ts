/** Sends an empty request to a route in each way that the route supports. */
import { once } from "node:events";
import { Agent, type IncomingHttpHeaders, request } from "node:http";
import { type ClientHttp2Session, connect } from "node:http2";
import type { Duplex, Readable, Writable } from "node:stream";

import type { DeclaredRoute } from "@hearth/server";

export interface Attempt {
  readonly protocol: string;
  readonly isHttp2: boolean;
  readonly method: string;
  readonly path: string;
  readonly contentType?: string;
  readonly body?: Uint8Array;
}

export interface RawResponse {
  readonly outcome: "admitted" | 401 | 403;
  readonly headers: IncomingHttpHeaders;
  /** The headers, the trailers and the start of the body. */
  readonly text: string;
}

const STREAMS = new Set(["/grpc.health.v1.Health/Watch", "/hearth.v1.ArrivalsService/WatchArrivals"]);
const EMPTY_FRAME = new Uint8Array(5);

/** @param acceptsGet - whether the route is an RPC without side effects. */
export function attemptsFor({ method, path }: DeclaredRoute, acceptsGet: boolean): Attempt[] {
  const post = (protocol: string, contentType: string, body: Uint8Array) => ({
    protocol,
    method: "POST",
    path,
    contentType,
    body,
  });
  const json = post("JSON", "application/json", Buffer.from("{}"));
  const connectCalls = STREAMS.has(path)
    ? [post("Connect stream", "application/connect+proto", EMPTY_FRAME)]
    : [json, post("protobuf", "application/proto", new Uint8Array())];
  const get = { protocol: "Connect GET", method: "GET", path: `${path}?connect=v1&encoding=json&message={}` };
  // By default, the server records itself for up to 30 seconds before it responds.
  const query = path.startsWith("/debug/pprof/") ? "?seconds=0.1" : "";
  const plain = {
    ...(method === "POST" && json),
    protocol: "HTTP",
    method,
    path: path.replace(/:\w+/u, "abcd") + query,
  };
  const calls =
    method === "RPC"
      ? [
          ...connectCalls,
          post("gRPC-Web", "application/grpc-web", EMPTY_FRAME),
          ...(acceptsGet && !STREAMS.has(path) ? [get] : []),
        ]
      : [plain];
  return [
    ...calls.flatMap((call) => [false, true].map((isHttp2) => ({ ...call, isHttp2 }))),
    ...(method === "RPC" ? [{ ...post("gRPC", "application/grpc", EMPTY_FRAME), isHttp2: true }] : []),
  ];
}

/** Keeps connections to one port. */
export class RawClient implements Disposable {
  readonly #url: string;
  readonly #agent = new Agent({ keepAlive: true });
  readonly #session: ClientHttp2Session;

  constructor(url: string) {
    this.#url = url;
    this.#session = connect(url).on("error", () => undefined);
  }

  /** @param withholdsBody - announces a body but never sends it. */
  async send(
    attempt: Attempt,
    given: Readonly<Record<string, string>>,
    withholdsBody = false,
  ): Promise<RawResponse> {
    const { method, path, contentType, body } = attempt;
    const length = withholdsBody ? 1000 : body?.length;
    const headers = { ...given, ...(body && { "content-type": contentType, "content-length": length }) };
    const sent: Writable & { flushHeaders?: () => void } = attempt.isHttp2
      ? this.#session.request({ ":method": method, ":path": path, ...headers }, { endStream: !body })
      : request(this.#url + path, { method, headers, agent: this.#agent });
    sent.on("error", () => undefined);
    if (withholdsBody) sent.flushHeaders?.();
    else if (!sent.writableEnded) sent.end(body);
    const [response] = await once(sent, "response");
    const received = attempt.isHttp2
      ? await read(sent as Duplex, response)
      : await read(response, { ...response.headers, ":status": response.statusCode });
    if (withholdsBody || STREAMS.has(path)) sent.destroy();
    return received;
  }

  [Symbol.dispose](): void {
    this.#agent.destroy();
    this.#session.destroy();
  }
}

/** Reads until the body ends, or until a stream has sent a message, which shows that it is open. */
async function read(body: Readable, headers: IncomingHttpHeaders): Promise<RawResponse> {
  let text = JSON.stringify(headers);
  const isFramed = /grpc|connect\+/u.test(headers["content-type"] ?? "");
  await new Promise<void>((resolve) => {
    body
      .on("error", () => undefined)
      .on("close", resolve)
      .on("end", resolve);
    body.on("trailers", (trailers) => (text += JSON.stringify(trailers)));
    body.on("data", (chunk: Buffer) => {
      if (text.length < 4000) text += chunk.subarray(0, 4000).toString();
      if (isFramed && chunk[0] === 0) resolve();
    });
  });
  const status = Number(headers[":status"]);
  const says = (grpc: number, name: string): boolean =>
    isFramed && new RegExp(`grpc-status\\W+${grpc}\\b|"code":"${name}"`, "u").test(text);
  // Only our own 401 has a challenge. The GitHub API responds with 401 to callers without a GitHub
  // session.
  const isChallenged = (status === 401 || says(16, "unauthenticated")) && "www-authenticate" in headers;
  const outcome = isChallenged ? 401 : status === 403 || says(7, "permission_denied") ? 403 : "admitted";
  return { outcome, headers, text: text.replaceAll("%20", " ") };
}
