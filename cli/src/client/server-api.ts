import {
  create,
  fromJson,
  toJsonString,
  type DescMessage,
  type DescMethodUnary,
  type MessageInitShape,
  type MessageShape,
} from "@bufbuild/protobuf";
import { commandLine } from "@hearth/config/command-line";
import { FailedPreconditionError, UnavailableError } from "@hearth/errors";
import { TENANT_HEADER } from "@hearth/tenancy";

export interface ServerAddress {
  readonly url: string;
  /** The tenant ID, or an empty string if multi-tenancy is disabled. */
  readonly tenant: string;
  /** The token, or an empty string for a server without authentication. */
  readonly token: string;
}

type Answer = Pick<Response, "ok" | "status" | "text">;
export type Fetch = (
  address: string,
  request: { method: string; headers: Record<string, string>; body: string | Blob; signal: AbortSignal },
) => Promise<Answer>;

/**
 * An HTTP client for the server's public API. A failed call throws {@link UnavailableError} if a
 * retry might succeed, and {@link FailedPreconditionError} otherwise. The error includes the
 * server's message.
 */
export class ServerApi {
  readonly #server: ServerAddress;
  readonly #role: string;
  readonly #fetch: Fetch;

  /** @param role - the role that the calls need, which the advice for a refused token names. */
  constructor(server: ServerAddress, role: string, fetchImplementation: Fetch) {
    this.#server = server;
    this.#role = role;
    this.#fetch = fetchImplementation;
  }

  async call<Q extends DescMessage, R extends DescMessage>(
    { parent, name, input, output }: DescMethodUnary<Q, R>,
    request: MessageInitShape<Q>,
    signal: AbortSignal,
  ): Promise<MessageShape<R>> {
    const text = await this.post(
      `${parent.typeName}/${name}`,
      toJsonString(input, create(input, request)),
      signal,
    );
    return fromJson(output, JSON.parse(text), { ignoreUnknownFields: true });
  }

  /** Sends JSON or a file, and returns the text of the response. */
  async post(path: string, body: string | Blob, signal: AbortSignal): Promise<string> {
    const { url, tenant, token } = this.#server;
    const address = `${url.replace(/\/+$/u, "")}/${path}`;
    const headers = {
      "content-type": typeof body === "string" ? "application/json" : "application/octet-stream",
      ...(tenant !== "" && { [TENANT_HEADER]: tenant }),
      ...(token !== "" && { authorization: `Bearer ${token}` }),
    };
    let response: Answer;
    let text: string;
    try {
      response = await this.#fetch(address, { method: "POST", headers, body, signal });
      text = await response.text();
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      const { code = "" } = ((error as Error).cause ?? {}) as NodeJS.ErrnoException;
      const advice = /CERT|SIGNATURE|SSL|TLS/u.test(code)
        ? `TLS failed with ${code}; check --url, --ca-file and --cert-file`
        : "check --url";
      throw new UnavailableError(`cannot reach the server; ${advice}: url=${address}`, { cause: error });
    }
    if (!response.ok) {
      const message = messageOf(text) ?? `HTTP status ${response.status}: ${text}`;
      throw hasTemporaryStatus(response)
        ? new UnavailableError(message)
        : new FailedPreconditionError(message + adviceFor(response.status, message, this.#role));
    }
    return text;
  }
}

/** These statuses also have causes that no token would cure, such as a missing tenant. */
function adviceFor(status: number, message: string, role: string): string {
  if (!/\b(?:token|role)\b/u.test(message)) return "";
  if (status === 401) return "; give a valid token in HEARTH_TOKEN, --token-file or --token";
  if (status !== 403) return "";
  return `; check --tenant, or create a token with: ${commandLine("token new", `NAME --tenants TENANT --roles ${role}`)}`;
}

function hasTemporaryStatus({ status }: Answer): boolean {
  return status >= 500 || status === 408 || status === 429;
}

/**
 * Formats a Connect error response as `code: message`. Returns undefined if `text` is not a Connect
 * error.
 */
function messageOf(text: string): string | undefined {
  try {
    const { message, code } = JSON.parse(text) as { message?: unknown; code?: unknown };
    return typeof message === "string" ? `${String(code)}: ${message}` : undefined;
  } catch {
    return undefined;
  }
}
