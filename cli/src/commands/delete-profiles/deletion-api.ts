import {
  fromJson,
  toJson,
  type DescMessage,
  type MessageInitShape,
  type MessageShape,
  create,
} from "@bufbuild/protobuf";
import { commandLine } from "@hearth/config/command-line";
import { FailedPreconditionError, UnavailableError } from "@hearth/errors";
import {
  DeleteProfilesRequestSchema,
  DeleteProfilesResponseSchema,
  GetDeletionRequestSchema,
  GetDeletionResponseSchema,
  ListDeletionsRequestSchema,
  ListDeletionsResponseSchema,
  ProfileDeletionService,
  type DeleteProfilesResponse,
  type Deletion,
} from "@hearth/proto/hearth/deletion/v1";
import { TENANT_HEADER } from "@hearth/tenancy";

export interface ServerAddress {
  readonly url: string;
  /** The tenant ID, or an empty string if multi-tenancy is disabled. */
  readonly tenant: string;
  /** The token, or an empty string for a server without authentication. */
  readonly token: string;
}

type Answer = Pick<Response, "ok" | "status" | "text">;
type Fetch = (
  address: string,
  request: { method: string; headers: Record<string, string>; body: string; signal: AbortSignal },
) => Promise<Answer>;

/**
 * An HTTP client for the server's deletion API. A failed call throws {@link UnavailableError} if a
 * retry might succeed, and {@link FailedPreconditionError} otherwise. The error includes the
 * server's message.
 */
export class DeletionApi {
  readonly #server: ServerAddress;
  readonly #fetch: Fetch;

  constructor(server: ServerAddress, fetchImplementation: Fetch) {
    this.#server = server;
    this.#fetch = fetchImplementation;
  }

  deleteProfiles(
    request: MessageInitShape<typeof DeleteProfilesRequestSchema>,
    signal: AbortSignal,
  ): Promise<DeleteProfilesResponse> {
    const schemas = { request: DeleteProfilesRequestSchema, response: DeleteProfilesResponseSchema };
    return this.#call("DeleteProfiles", schemas, request, signal);
  }

  async list(signal: AbortSignal): Promise<Deletion[]> {
    const schemas = { request: ListDeletionsRequestSchema, response: ListDeletionsResponseSchema };
    return (await this.#call("ListDeletions", schemas, {}, signal)).deletions;
  }

  async get(number: bigint, signal: AbortSignal): Promise<Deletion | undefined> {
    const schemas = { request: GetDeletionRequestSchema, response: GetDeletionResponseSchema };
    return (await this.#call("GetDeletion", schemas, { number }, signal)).deletion;
  }

  async #call<Q extends DescMessage, R extends DescMessage>(
    method: string,
    schemas: { readonly request: Q; readonly response: R },
    request: MessageInitShape<Q>,
    signal: AbortSignal,
  ): Promise<MessageShape<R>> {
    const { url, tenant, token } = this.#server;
    const address = `${url.replace(/\/+$/u, "")}/${ProfileDeletionService.typeName}/${method}`;
    const headers = {
      "content-type": "application/json",
      ...(tenant !== "" && { [TENANT_HEADER]: tenant }),
      ...(token !== "" && { authorization: `Bearer ${token}` }),
    };
    const body = JSON.stringify(toJson(schemas.request, create(schemas.request, request)));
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
        : new FailedPreconditionError(message + adviceFor(response.status, message));
    }
    return fromJson(schemas.response, JSON.parse(text), { ignoreUnknownFields: true });
  }
}

/** These statuses also have causes that no token would cure, such as a missing tenant. */
function adviceFor(status: number, message: string): string {
  if (!/\b(?:token|role)\b/u.test(message)) return "";
  if (status === 401) return "; give a valid token in HEARTH_TOKEN, --token-file or --token";
  if (status !== 403) return "";
  return `; check --tenant, or create a token with: ${commandLine("token new", "NAME --tenants TENANT --roles delete")}`;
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
