import { Store } from "../browser/store.ts";
import { signInLink } from "./session.ts";

/** The tenant from the tenant dialog. It is empty if the server or a proxy decides the tenant. */
export const chosenTenant = new Store("");

/** The latest warning that came with a response, for example about a damaged block. */
export const serverWarning = new Store("");

export class ApiError extends Error {
  override readonly name = "ApiError";
  /** A Connect error code such as `invalid_argument`, or the HTTP status if a proxy responded. */
  readonly code: string;
  /** Identifies the request in the server's log. */
  readonly requestId: string | undefined;
  /** For a query that was too slow, the length of a range that should work. */
  readonly suggestedRangeMs: number | undefined;

  constructor(message: string, details: Pick<ApiError, "code"> & Partial<ApiError>) {
    super(message);
    this.code = details.code;
    this.requestId = details.requestId;
    this.suggestedRangeMs = details.suggestedRangeMs;
  }
}

/**
 * Sends a request on behalf of the current tenant. If it needs a session, opens the sign-in form.
 *
 * @param path - relative to the base path, without a leading slash.
 * @throws {ApiError} if the server is unreachable or responds with an error.
 */
export async function request(path: string, init: RequestInit = {}): Promise<Response> {
  const headers = new Headers(init.headers);
  if (chosenTenant.value && !headers.has("X-Scope-OrgID")) headers.set("X-Scope-OrgID", chosenTenant.value);
  const response = await fetch(path, { ...init, headers }).catch((error: unknown) => {
    if (init.signal?.aborted) throw error;
    throw new ApiError("The server could not be reached.", { code: "unavailable" });
  });
  // Other answers have the status 401 too, for example when a session with GitHub has expired.
  if (response.headers.get("WWW-Authenticate") === 'Bearer realm="hearth"') {
    location.replace(signInLink());
    // The page is about to be replaced, so there is no point in showing an error.
    return new Promise(() => undefined);
  }
  if (!response.ok) throw await errorOf(response);
  const warning = response.headers.get("X-Hearth-Warning");
  if (warning) serverWarning.set(warning);
  return response;
}

/** Returns the server's URL as the browser sees it, without a trailing slash. */
export function serverUrl(): string {
  return document.baseURI.replace(/\/$/u, "");
}

/** A Connect error. The only detail of a timeout is a `google.rpc.ErrorInfo`. */
interface ErrorBody {
  readonly code?: string;
  readonly message?: string;
  readonly details?: { debug?: { metadata?: { suggestedRangeMs?: string } } }[];
}

async function errorOf(response: Response): Promise<ApiError> {
  const body = (await response.json().catch(() => null)) as ErrorBody | null;
  return new ApiError(body?.message ?? `The server responded with status ${response.status}.`, {
    code: body?.code ?? String(response.status),
    requestId: response.headers.get("X-Request-Id") ?? undefined,
    suggestedRangeMs: Number(body?.details?.[0]?.debug?.metadata?.suggestedRangeMs) || undefined,
  });
}
