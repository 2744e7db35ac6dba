import {
  DomainError,
  FailedPreconditionError,
  NotFoundError,
  ResourceExhaustedError,
  UnauthenticatedError,
  UnavailableError,
} from "@hearth/errors";
import { briefQuote } from "@hearth/labels";
import { limitBytes, KeyedSemaphore, throwIfAborted, withTimeLimit, type Clock } from "@hearth/runtime";
import * as z from "zod";

import type { Session } from "./session-cookie.ts";
import { urlPath, type Revision, type SourceLocation } from "./source-location.ts";

const API = "https://api.github.com";
const MAX_RESPONSE_BYTES = 4 * 2 ** 20;
const CONCURRENT_REQUESTS = { perKey: 8, total: 24 };
const MAX_REDIRECTS = 3;
const TIME_LIMIT = { ms: 10_000, what: "a request to GitHub" };
const DEFAULT_SESSION_SECONDS = 8 * 3600;

const commitSchema = z.object({
  sha: z.string(),
  html_url: z.string(),
  commit: z.object({
    message: z.string(),
    author: z.object({ name: z.string(), date: z.string() }).nullish(),
  }),
  author: z.object({ login: z.string(), avatar_url: z.string() }).partial().nullish(),
});

const tokenSchema = z
  .object({
    error: z.string(),
    access_token: z.string(),
    refresh_token: z.string(),
    expires_in: z.int(),
    refresh_token_expires_in: z.int(),
  })
  .partial();

export interface GitHubDeps {
  readonly clock: Clock;
  /** It must not follow redirects. */
  readonly fetch: (url: URL, init: RequestInit) => Promise<Response>;
}

export interface Caller {
  readonly tenant: string;
  readonly accessToken?: string | undefined;
  readonly signal: AbortSignal;
}

/** Calls three fixed GitHub hosts, with limits on time, size and concurrency. */
export class GitHubClient {
  readonly #deps: GitHubDeps;
  readonly #slots = new KeyedSemaphore(CONCURRENT_REQUESTS);

  constructor(deps: GitHubDeps) {
    this.#deps = deps;
  }

  /** Returns a file's content, or undefined if the caller cannot see such a file. */
  fetchFile({ repository, ref, path }: SourceLocation, caller: Caller): Promise<Buffer | undefined> {
    // GitHub's API allows only 60 anonymous requests per hour, so anonymous callers use the host
    // for raw files, which allows more.
    const url =
      caller.accessToken === undefined
        ? `https://raw.githubusercontent.com/${urlPath(repository, ref, path)}`
        : `${API}/repos/${urlPath(repository, "contents", path)}?ref=${urlPath(ref)}`;
    return this.#send(url, { headers: headersOf("application/vnd.github.raw+json", caller) }, caller);
  }

  async fetchCommit({ repository, ref }: Revision, caller: Caller): Promise<z.infer<typeof commitSchema>> {
    // The page size limits how many changed files the response includes.
    const url = `${API}/repos/${urlPath(repository, "commits", ref)}?per_page=1`;
    const body = await this.#send(url, { headers: headersOf("application/json", caller) }, caller);
    if (body !== undefined) return parseResponse(commitSchema, body);
    throw new NotFoundError(
      `commit not found: repository=${briefQuote(repository)} ref=${briefQuote(ref)}; sign in if the repository is private`,
    );
  }

  /** Exchanges an authorization code or a refresh token for new tokens. */
  async fetchSession(grant: Record<string, string>, caller: Caller): Promise<Session> {
    const init = {
      method: "POST",
      headers: { accept: "application/json" },
      body: new URLSearchParams(grant),
    };
    const body = await this.#send("https://github.com/login/oauth/access_token", init, caller);
    const tokens = body && parseResponse(tokenSchema, body);
    if (tokens?.access_token === undefined)
      throw new UnauthenticatedError(
        `GitHub rejected the sign-in: ${tokens?.error ?? "check -vcs.github-client-id"}`,
      );
    const nowMs = Math.floor(this.#deps.clock.nowMs());
    const seconds = tokens.expires_in ?? DEFAULT_SESSION_SECONDS;
    return {
      accessToken: tokens.access_token,
      refreshToken: tokens.refresh_token ?? "",
      expiresUnixMs: nowMs + 1000 * seconds,
      refreshExpiresUnixMs: nowMs + 1000 * (tokens.refresh_token_expires_in ?? seconds),
    };
  }

  async #send(address: string, init: RequestInit, { tenant, signal }: Caller): Promise<Buffer | undefined> {
    const url = new URL(address);
    const send = (limited: AbortSignal) =>
      this.#slots.run(tenant, () => this.#follow(url, { ...init, signal: limited }), limited);
    try {
      return await withTimeLimit(TIME_LIMIT, this.#deps.clock, send, signal);
    } catch (cause) {
      throwIfAborted(signal);
      if (cause instanceof DomainError) throw cause;
      throw new UnavailableError(`cannot reach ${url.host}; check the query frontend's network access`, {
        cause,
      });
    }
  }

  /** Follows the redirects of renamed repositories, but never to another host. */
  async #follow(url: URL, init: RequestInit, redirectCount = 0): Promise<Buffer | undefined> {
    const response = await this.#deps.fetch(url, init);
    if (response.ok) return readBody(response);
    await response.body?.cancel();
    if (response.status === 404 || response.status === 422) return undefined;
    const location = response.headers.get("location");
    const next = location === null ? undefined : new URL(location, url);
    if (next?.origin !== url.origin || redirectCount === MAX_REDIRECTS) throw errorOf(response);
    return this.#follow(next, init, redirectCount + 1);
  }
}

function headersOf(accept: string, { accessToken }: Caller): Record<string, string> {
  return {
    accept,
    "user-agent": "hearth",
    ...(accessToken !== undefined && { authorization: `Bearer ${accessToken}` }),
  };
}

async function readBody({ body }: Response): Promise<Buffer> {
  const problem = `GitHub's response is too large: limit_bytes=${MAX_RESPONSE_BYTES} (not configurable)`;
  const parts = body ? limitBytes(body, MAX_RESPONSE_BYTES, () => new FailedPreconditionError(problem)) : [];
  return Buffer.concat(await Array.fromAsync(parts));
}

function parseResponse<T>(schema: z.ZodType<T>, body: Buffer): T {
  try {
    return schema.parse(JSON.parse(body.toString()));
  } catch {
    // The cause is left out because it may quote a token.
    throw new UnavailableError("GitHub sent an unreadable response; retry");
  }
}

function errorOf({ status, headers }: Response): DomainError {
  if (status === 401) return new UnauthenticatedError("GitHub rejected the session; sign in again");
  if (status === 429 || headers.get("x-ratelimit-remaining") === "0")
    return new ResourceExhaustedError(
      "GitHub's rate limit is reached; retry later, or sign in for a higher limit",
    );
  if (status === 403)
    return new FailedPreconditionError("GitHub denied access; check that the app may read the repository");
  return new UnavailableError(`unexpected response from GitHub: status=${status}`);
}
