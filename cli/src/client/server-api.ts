import {
  create,
  fromJson,
  toBinary,
  toJsonString,
  type DescMessage,
  type DescMethodUnary,
  type MessageInitShape,
  type MessageShape,
} from "@bufbuild/protobuf";
import { commandLine } from "@hearth/config/command-line";
import { FailedPreconditionError, isRetryable, shorten, UnavailableError } from "@hearth/errors";
import type { ApiClient } from "@hearth/reports";
import { ALLOW_PARTIAL, CLIENT_ACCEPT } from "@hearth/reports/text/api";
import { readWarnings, type EstimateWarning } from "@hearth/reports/text/estimates";
import { describeInvalidPattern } from "@hearth/reports/text/invalid-pattern";
import { parseExplanation, type ExplainedCall } from "@hearth/reports/text/explanations";
import type { RetryPolicy } from "@hearth/runtime";
import { isLoopback, TENANT_HEADER } from "@hearth/tenancy";

import { UsageError } from "../command.ts";

export interface ServerAddress {
  readonly url: string;
  /** The tenant ID, or an empty string if multi-tenancy is disabled. */
  readonly tenant: string;
  /** The token, or an empty string for a server without authentication. */
  readonly token: string;
  /** The environment variable whose token is not sent, because it was set for another server. */
  readonly skippedTokenVariable?: string | undefined;
}

/** How uploads wait for a server that is busy or restarting. */
export const RETRIES: RetryPolicy = { attempts: 6, minBackoffMs: 500, maxBackoffMs: 15_000, isRetryable };

type FetchResponse = Pick<Response, "ok" | "status" | "arrayBuffer"> & {
  readonly headers: Pick<Headers, "get">;
};
export type Fetch = (
  address: string,
  request: { method: string; headers: Record<string, string>; body?: string | Blob; signal: AbortSignal },
) => Promise<FetchResponse>;

/** The fields of an error response. Those that the server has not stated are undefined. */
export interface ServerRejection {
  /** The text for people. Nothing may depend on its wording. */
  readonly message: string;
  /** The Connect code, such as `not_found`. */
  readonly code?: string | undefined;
  /** The reason in the error's details, such as `NO_TENANT`. */
  readonly reason?: string | undefined;
  /** The flag of the server's setting that applies. */
  readonly setting?: string | undefined;
}

const SELECTOR_FIELDS: ReadonlySet<string> = new Set(["labelSelector", "labelSelectors", "matchers"]);

const WRONG_ADDRESS =
  "; check --url: in a cluster, uploads of profiles go to a distributor, and all else to a query frontend";

/**
 * An HTTP client for the server's public API. A failed call throws {@link UnavailableError} if a
 * retry might succeed, and {@link RequestRejectedError} otherwise. The error includes the
 * server's message.
 */
export class ServerApi implements ApiClient {
  readonly address: ServerAddress;
  readonly warnings = new Set<string>();
  readonly filterNotes = new Set<string>();
  readonly estimates: EstimateWarning[] = [];
  /** Whether to ask for exact results, rather than estimates from a subset of the samples. */
  isExact = false;
  servedTenant: string | undefined;
  /** If this is set, the server is asked for its query plans, which are collected here. */
  explanations: ExplainedCall[] | undefined;
  readonly #role: string;
  readonly #fetch: Fetch;

  /** @param role - the role that the calls need, which the advice for a rejected token names. */
  constructor(server: ServerAddress, role: string, fetchImplementation: Fetch) {
    this.address = server;
    this.#role = role;
    this.#fetch = fetchImplementation;
  }

  async call<Q extends DescMessage, R extends DescMessage>(
    method: DescMethodUnary<Q, R>,
    request: MessageInitShape<Q>,
    signal: AbortSignal,
  ): Promise<MessageShape<R>> {
    return (await this.callWithHeaders(method, request, signal)).message;
  }

  async callWithHeaders<Q extends DescMessage, R extends DescMessage>(
    { parent, name, input, output }: DescMethodUnary<Q, R>,
    request: MessageInitShape<Q>,
    signal: AbortSignal,
  ): Promise<{ message: MessageShape<R>; headers: FetchResponse["headers"] }> {
    const content = { body: toJsonString(input, create(input, request)), type: "application/json" };
    const { bytes, headers } = await this.#send(`${parent.typeName}/${name}`, content, signal).catch(
      explainInvalidSelector(request),
    );
    try {
      const text = new TextDecoder().decode(bytes);
      return { message: fromJson(output, JSON.parse(text), { ignoreUnknownFields: true }), headers };
    } catch (cause) {
      throw new FailedPreconditionError(
        `the response is not from Hearth; check --url: url=${this.address.url}`,
        { cause },
      );
    }
  }

  download<Q extends DescMessage>(
    { parent, name, input }: DescMethodUnary<Q>,
    request: MessageInitShape<Q>,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const body = new Blob([toBinary(input, create(input, request))]);
    return this.#send(`${parent.typeName}/${name}`, { body, type: "application/proto" }, signal).then(
      ({ bytes }) => bytes,
      explainInvalidSelector(request),
    );
  }

  get(path: string, signal: AbortSignal): Promise<Uint8Array> {
    const labelSelector = new URLSearchParams(path.split("?")[1]).get("selector");
    return this.#send(path, undefined, signal).then(
      ({ bytes }) => bytes,
      explainInvalidSelector({ labelSelector }),
    );
  }

  /** Sends JSON or a file, and returns the text of the response. */
  async post(path: string, body: string | Blob, signal: AbortSignal): Promise<string> {
    const type = typeof body === "string" ? "application/json" : body.type || "application/octet-stream";
    return new TextDecoder().decode((await this.#send(path, { body, type }, signal)).bytes);
  }

  async #send(
    path: string,
    content: { body: string | Blob; type: string } | undefined,
    signal: AbortSignal,
  ): Promise<{ bytes: Uint8Array; headers: FetchResponse["headers"] }> {
    const { url, tenant, token, skippedTokenVariable } = this.address;
    const headers = {
      accept: CLIENT_ACCEPT,
      ...ALLOW_PARTIAL,
      ...(this.isExact && { "x-hearth-exact": "true" }),
      ...(this.explanations && { "x-hearth-explain": "true" }),
      ...(content && { "content-type": content.type }),
      ...(tenant !== "" && { [TENANT_HEADER]: tenant }),
      ...(token !== "" && { authorization: `Bearer ${token}` }),
    };
    const request = content ? { method: "POST", body: content.body } : { method: "GET" };
    let response: FetchResponse;
    let bytes: Uint8Array;
    try {
      response = await this.#fetch(`${url.replace(/(?<!\/)\/+$/u, "")}/${path}`, {
        ...request,
        headers,
        signal,
      });
      bytes = new Uint8Array(await response.arrayBuffer());
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      const { code = "" } = ((error as Error).cause ?? {}) as NodeJS.ErrnoException;
      const advice = /CERT|SIGNATURE|SSL|TLS/u.test(code)
        ? `TLS failed with ${code}; check --url, --ca-file and --cert-file`
        : `check --url or HEARTH_URL${code && ` (${code})`}${code === "ECONNREFUSED" ? closedPortAdvice(url) : ""}`;
      throw new UnavailableError(`cannot reach the server; ${advice}: url=${url}`, { cause: error });
    }
    if (response.status >= 300 && response.status < 400) {
      const target = shorten(response.headers.get("location") ?? "");
      throw new FailedPreconditionError(
        `the server redirects to ${target}; if you trust that server, name it in --url: url=${url}`,
      );
    }
    if (!response.ok) {
      const rejection = readRejection(response.status, new TextDecoder().decode(bytes));
      throw hasTemporaryStatus(response)
        ? new UnavailableError(rejection.message)
        : new RequestRejectedError(
            rejection,
            accessAdvice(rejection, { role: this.#role, token, skippedTokenVariable }),
          );
    }
    this.servedTenant = response.headers.get("x-hearth-tenant") ?? this.servedTenant;
    const { warning, estimate } = readWarnings(response.headers);
    if (warning) this.warnings.add(warning);
    if (estimate) this.estimates.push(estimate);
    const explanation = response.headers.get("x-hearth-explanation");
    if (explanation) this.explanations?.push(parseExplanation(path, explanation));
    return { bytes, headers: response.headers };
  }
}

function closedPortAdvice(url: string): string {
  return isLoopback(new URL(url).hostname)
    ? ""
    : ", and that the server admits other machines, with -auth.file or -server.http-listen-address";
}

interface ErrorBody {
  readonly code?: string;
  readonly message?: unknown;
  readonly details?: { debug?: { domain?: string; reason?: string; metadata?: { setting?: string } } }[];
}

/** The server has rejected a request, and would reject it again. */
export class RequestRejectedError extends FailedPreconditionError {
  readonly response: ServerRejection;

  constructor(response: ServerRejection, advice: string) {
    super(response.message + advice);
    this.response = response;
  }
}

/** Reads an error response, which is a Connect error unless it comes from a proxy. */
export function readRejection(status: number, text: string): ServerRejection {
  const advice = status === 404 ? WRONG_ADDRESS : "";
  const foreign = { message: `HTTP status ${status}: ${shorten(text.trim())}${advice}` };
  try {
    const { message, code, details = [] } = JSON.parse(text) as ErrorBody;
    if (typeof message !== "string") return foreign;
    const info = details.find(({ debug }) => debug?.domain === "hearth")?.debug;
    const facts = { code, reason: info?.reason, setting: info?.metadata?.setting };
    return { ...facts, message: code === "unknown" ? message : `${String(code)}: ${message}` };
  } catch {
    return foreign;
  }
}

/** Returns an error handler that reports an invalid selector in `request` as a usage error. */
function explainInvalidSelector(request: object): (error: unknown) => Promise<never> {
  return async (error) => {
    const isInvalid = error instanceof RequestRejectedError && error.response.code === "invalid_argument";
    if (!isInvalid || !(await hasInvalidSelector(request))) throw error;
    throw new UsageError(
      describeInvalidPattern(error.message) ??
        `${error.message}; a selector looks like '{region="eu"}', with quotes around each value`,
    );
  };
}

function hasTemporaryStatus({ status }: FetchResponse): boolean {
  return status >= 500 || status === 408 || status === 429;
}

/** Returns what to append to a rejection for the caller's token or tenant, or an empty string. */
function accessAdvice(
  { code, reason }: ServerRejection,
  {
    role,
    token,
    skippedTokenVariable,
  }: { role: string; token: string; skippedTokenVariable?: string | undefined },
): string {
  if (reason === "NO_TENANT") return "; give --tenant, or set HEARTH_TENANT";
  if (code === "unauthenticated" && token === "" && skippedTokenVariable !== undefined)
    return `; ${skippedTokenVariable} was not sent, because it is for another server: set HEARTH_URL and HEARTH_TOKEN together, or give --token-file`;
  if (code === "unauthenticated") return "; give a valid token in HEARTH_TOKEN, --token-file or --token";
  // A server without authentication denies some requests too, and no token would cure that.
  if (code !== "permission_denied" || token === "") return "";
  return `; check --tenant, or create a token with: ${commandLine("token new", `NAME --tenants TENANT --roles ${role}`)}`;
}

/** Returns whether a request has a label selector that the server's own parser rejects. */
async function hasInvalidSelector(request: object): Promise<boolean> {
  const { parseSelector } = await import("@hearth/labels");
  try {
    for (const selector of selectorsIn(request)) parseSelector(selector);
    return false;
  } catch {
    return true;
  }
}

function selectorsIn(value: unknown): string[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([name, field]) =>
    SELECTOR_FIELDS.has(name) ? [field as string | string[]].flat().filter(Boolean) : selectorsIn(field),
  );
}
