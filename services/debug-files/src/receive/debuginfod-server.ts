import type { Readable } from "node:stream";
import { ResourceExhaustedError, UnavailableError } from "@hearth/errors";
import { outboundPool } from "@hearth/rpc/outbound";
import type { Clock } from "@hearth/runtime";

/** After this many failures in a row, a server is left alone for `PAUSE_MS`. */
const MAX_FAILURES = 3;
const PAUSE_MS = 60_000;
const HEADERS = { "user-agent": "hearth" };

/** One debuginfod server. Redirects count as failures, so no other host is ever called. */
export class DebuginfodServer implements AsyncDisposable {
  readonly host: string;
  readonly #url: string;
  readonly #clock: Clock;
  readonly #pool = outboundPool();
  #failureCount = 0;
  #pausedUntilMs = -Infinity;

  constructor(url: string, clock: Clock) {
    this.host = new URL(url).host;
    this.#url = url.replace(/(?<!\/)\/+$/u, "");
    this.#clock = clock;
  }

  /** Whether to ask the server now. After a pause, a single request finds out if it is back. */
  admit(): boolean {
    if (this.#failureCount < MAX_FAILURES) return true;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#pausedUntilMs) return false;
    this.#pausedUntilMs = nowMs + PAUSE_MS;
    return true;
  }

  /**
   * Hands the debug file of a build to `use`, and returns whether the server has one.
   *
   * @throws if the request fails, or what `use` throws.
   */
  async fetch(
    buildId: string,
    use: (body: AsyncIterable<Uint8Array>) => Promise<void>,
    signal: AbortSignal,
  ): Promise<boolean> {
    let body: Readable | undefined;
    try {
      const { origin, pathname: path } = new URL(`${this.#url}/buildid/${buildId}/debuginfo`);
      const response = await this.#pool.request({ method: "GET", origin, path, headers: HEADERS, signal });
      body = response.body.on("error", () => undefined);
      if (![200, 404].includes(response.statusCode))
        throw new UnavailableError(`debuginfod responded with the status ${response.statusCode}`);
      if (response.statusCode === 200) await use(body);
      this.#failureCount = 0;
      return response.statusCode === 200;
    } catch (error) {
      // A tenant's full quota says nothing about the server.
      const isOwnLimit = error instanceof ResourceExhaustedError;
      if (!isOwnLimit && ++this.#failureCount === MAX_FAILURES)
        this.#pausedUntilMs = this.#clock.monotonicMs() + PAUSE_MS;
      throw error;
    } finally {
      body?.destroy();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pool.destroy();
  }
}
