import { unescape } from "node:querystring";

import { shorten, UnavailableError } from "@hearth/errors";
import { deadline, untilAborted, type Clock } from "@hearth/runtime";

import { outboundPool, type OutboundPool } from "./connections.ts";

export interface HttpClientOptions {
  readonly timeoutMs: number;
  /** These headers are sent with every request. Their names are in lowercase. */
  readonly headers: Readonly<Record<string, string>>;
  /** Certificates in PEM format, which replace the usual public authorities. */
  readonly ca?: string | undefined;
}

export interface HttpRequest {
  readonly method: "GET" | "POST";
  readonly url: URL;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
}

/** Responses are parsed on the main thread, so they must stay small. */
const MAX_RESPONSE_BYTES = 4 * 2 ** 20;

/** Exchanges small messages with another server, such as an Alertmanager. */
export class HttpClient implements AsyncDisposable {
  readonly #options: HttpClientOptions;
  readonly #clock: Clock;
  readonly #pool: OutboundPool;

  constructor(options: HttpClientOptions, clock: Clock) {
    this.#options = options;
    this.#clock = clock;
    this.#pool = outboundPool({
      connect: { timeout: options.timeoutMs, ...(options.ca !== undefined && { ca: options.ca }) },
      maxResponseSize: MAX_RESPONSE_BYTES,
    });
  }

  /**
   * Sends a request once, and returns the body of the response.
   *
   * @throws {UnavailableError} if the status is not 2xx.
   * @throws the connection's error, or the abort reason at the timeout or if `signal` aborts.
   */
  async send(request: HttpRequest, signal: AbortSignal): Promise<string> {
    const { status, text } = await this.exchange(request, signal);
    if (status < 300) return text;
    throw new UnavailableError(`the server responded with status ${status}`, { operatorFacts: text });
  }

  /**
   * Like {@link send}, but returns the response whatever its status is. Unless that is 2xx, the
   * text is only an {@link errorExcerpt}.
   */
  async exchange(
    { method, url, headers, body }: HttpRequest,
    signal: AbortSignal,
  ): Promise<{ status: number; text: string }> {
    using limit = deadline(this.#options.timeoutMs, this.#clock, signal);
    const sent = this.#pool.request({
      method,
      origin: url.origin,
      path: url.pathname + url.search,
      headers: { "user-agent": "hearth", ...this.#options.headers, ...headers },
      body: body ?? null,
      signal: limit.signal,
    });
    const response = await untilAborted(sent, limit.signal);
    const [status, text] = [response.statusCode, await response.body.text()];
    return {
      status,
      text:
        status < 300 ? text : errorExcerpt(text, url, { ...this.#options.headers, ...credentialsOf(url) }),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pool.destroy();
  }
}

/** Returns the header for the user name and password in a URL, if it has any. */
export function credentialsOf({ username, password }: URL): { authorization?: string } {
  if (username === "" && password === "") return {};
  return { authorization: `Basic ${Buffer.from(unescape(`${username}:${password}`)).toString("base64")}` };
}

const EXAMINED_CHARACTERS = 8192;
const MIN_WORD_LENGTH = 4;
/** Shorter words of a path, such as `write`, are not secrets, and often occur in useful errors. */
const MIN_PATH_WORD_LENGTH = 8;
const MASK = "***";

/**
 * Returns the start of another server's error, for the log. Tenants must never see it. Servers and
 * proxies often repeat the request, so we mask whatever may be a secret in it. We also mask each
 * word of a secret, because the characters between the words may have been escaped.
 *
 * @param headers - the headers that the operator has set, including credentials.
 */
export function errorExcerpt(text: string, url: URL, headers: Readonly<Record<string, string>>): string {
  const parameters = url.search.slice(1).split("&");
  const given = [
    url.username,
    url.password,
    ...parameters.map((parameter) => parameter.slice(parameter.indexOf("=") + 1)),
    ...Object.values(headers).flatMap((value) =>
      value.startsWith("Basic ")
        ? [value, ...Buffer.from(value.slice(6), "base64").toString().split(":")]
        : value,
    ),
  ].flatMap((value) => [value, unescape(value)]);
  const secrets = [
    ...given.filter((value) => value.length > 1),
    ...given.flatMap((value) => wordsOf(value, MIN_WORD_LENGTH)),
    ...wordsOf(unescape(url.pathname), MIN_PATH_WORD_LENGTH),
  ].sort((a, b) => b.length - a.length);
  const start = text.slice(0, EXAMINED_CHARACTERS).trim();
  return shorten(secrets.reduce((masked, secret) => masked.replaceAll(secret, MASK), start));
}

function wordsOf(text: string, minLength: number): string[] {
  return text.split(/[^\p{L}\p{N}]/u).filter((word) => word.length >= minLength);
}
