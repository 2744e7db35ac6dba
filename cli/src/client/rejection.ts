import { commandLine } from "@hearth/config/command-line";
import { FailedPreconditionError, shorten } from "@hearth/errors";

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

interface ErrorBody {
  readonly code?: string;
  readonly message?: unknown;
  readonly details?: { debug?: { domain?: string; reason?: string; metadata?: { setting?: string } } }[];
}

const SELECTOR_FIELDS: ReadonlySet<string> = new Set(["labelSelector", "labelSelectors", "matchers"]);

const WRONG_ADDRESS =
  "; check --url: in a cluster, uploads of profiles go to a distributor, and all else to a query frontend";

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

/** Returns what to append to a rejection for the caller's token or tenant, or an empty string. */
export function accessAdvice(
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
export async function hasInvalidSelector(request: object): Promise<boolean> {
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
