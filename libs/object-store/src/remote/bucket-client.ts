import type { ByteRange, ListEntry, ListOptions, ObjectInfo, PutOptions } from "../object-store.ts";

/**
 * Speaks the protocol of one storage service. Each call is a single attempt and fails with a
 * {@link RequestError}; `RemoteObjectStore` adds retries, time limits and the storage prefix.
 */
export interface BucketClient extends AsyncDisposable {
  put(key: string, bytes: Uint8Array, options: PutOptions, signal: AbortSignal): Promise<void>;
  /** Reads exactly `range`, or the whole object. The result has its own `ArrayBuffer`. */
  get(key: string, range: ByteRange | undefined, signal: AbortSignal): Promise<Uint8Array>;
  head(key: string, signal: AbortSignal): Promise<ObjectInfo>;
  delete(key: string, signal: AbortSignal): Promise<void>;
  /** The page may be unsorted, and may contain entries before `startAfter`. */
  list(request: PageRequest, signal: AbortSignal): Promise<Page>;
  /** Describes an operation on the objects below `prefix`, for error messages. */
  describe(operation: Operation, prefix: string): OperationFacts;
}

export type Operation = "put" | "get" | "delete" | "list";

/** None of these fields contains a secret. */
export interface OperationFacts {
  /** The service's name for the operation, such as `PutObject`. */
  readonly name: string;
  /** The permission that the operation needs, and on which resource. */
  readonly permission: string;
  readonly identity: string;
  readonly bucket: string;
  readonly endpoint: string;
}

/** Entries per page of a listing. Pages are parsed on the main thread, so they must be small. */
export const PAGE_ENTRIES = 250;

export interface PageRequest extends ListOptions {
  readonly prefix: string;
  /** The `nextToken` of the previous page. */
  readonly token: string | undefined;
}

export interface Page {
  readonly entries: readonly ListEntry[];
  /** Undefined on the last page. */
  readonly nextToken: string | undefined;
}

export type FailureKind =
  /** The bucket exists, but the object does not. A bare 404 does not prove this. */
  | "missing"
  /** A conditional put found an object. */
  | "exists"
  /** The object ends before the requested range does. */
  | "too-short"
  /** This one object cannot be read, for example because it was archived. */
  | "unreadable"
  /** The same request may succeed in a moment. */
  | "transient"
  /** The identity lacks a permission. */
  | "denied"
  /** The request will keep failing until the settings or the bucket change. */
  | "refused";

/** One request to a storage service failed. */
export class RequestError extends Error {
  override readonly name = "RequestError";
  readonly kind: FailureKind;
  /** The code from the service or the system, such as `SlowDown` or `ECONNRESET`. */
  readonly code: string;

  /** @param explanation - tells the operator what happened or what to do; may be empty. */
  constructor(kind: FailureKind, code: string, explanation = "") {
    super(explanation);
    this.kind = kind;
    this.code = code;
  }
}

/** Classifies a failure for which the service's own code tells us nothing more. */
export function kindOfStatus(status: number): FailureKind {
  if (status === 403) return "denied";
  if (status === 412) return "exists";
  if (status === 416) return "too-short";
  const isTransient = [408, 429, 499].includes(status) || (status >= 500 && status !== 501);
  return isTransient ? "transient" : "refused";
}

/**
 * Converts an error from the network or a client library. The original is not kept as the cause,
 * because libraries attach the request to it, including its credentials.
 */
export function asRequestError(error: unknown): RequestError {
  if (error instanceof RequestError) return error;
  const { code, message } = error as { code?: unknown; message?: string };
  return new RequestError("transient", typeof code === "string" ? code : "RequestFailed", message);
}

/**
 * Guards against a proxy that sends a login or maintenance page with status 200, which must not
 * pass for a stored, damaged or missing object.
 *
 * @param isGenuine - whether the response has something that only the storage service sends.
 */
export function expectGenuine(isGenuine: boolean): asserts isGenuine {
  if (isGenuine) return;
  const explanation = "the response did not come from the storage service; check the endpoint and any proxy";
  throw new RequestError("transient", "InvalidResponse", explanation);
}
