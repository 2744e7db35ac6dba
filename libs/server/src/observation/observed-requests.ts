/**
 * A request can be rejected at many points before it reaches its handler, and each protocol reports
 * errors differently. This module lets a service learn how a request ended, wherever that happened.
 */
import type { IncomingMessage, ServerResponse } from "node:http";

import { Code, ConnectError } from "@connectrpc/connect";
import { errorToJson } from "@connectrpc/connect/protocol-connect";
import { findTrailerError } from "@connectrpc/connect/protocol-grpc";
import { rejection, type Rejection, type RejectionFacts } from "@hearth/errors";
import { errorInfoOf, rejectionIn } from "@hearth/rpc";
import { TokenBucket, type Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

/** Called once when a request is over. `failure` is undefined if the request succeeded. */
export type RequestEnd = (failure: RequestFailure | undefined) => void;

/**
 * Called before a request is handled. Returns undefined if the request is of no interest.
 *
 * @param path - the request's path, without the listener's prefix and without the query.
 */
export type RequestObserver = (request: IncomingMessage, path: string) => RequestEnd | undefined;

interface Notes {
  failure?: RequestFailure;
  trailer?: Headers;
}

const observed = new WeakMap<IncomingMessage, Notes>();

/** Calls `observer` for a request, and later tells the returned callback how the request ended. */
export function observe(
  request: IncomingMessage,
  response: ServerResponse,
  observer: RequestObserver,
  pathPrefix: string,
): void {
  const [path = ""] = (request.url ?? "").split("?", 1);
  if (!path.startsWith(pathPrefix)) return;
  const end = observer(request, path.slice(pathPrefix.length));
  if (end === undefined) return;
  const notes: Notes = {};
  observed.set(request, notes);
  response.once("close", () => end(notes.failure ?? grpcFailure(notes.trailer) ?? httpFailure(response)));
}

/**
 * Tells the request's observer about an error response. Routes only need this if they write the
 * response themselves instead of throwing or calling `sendPlainError`.
 */
export function noteFailure(request: IncomingMessage | undefined, failure: RequestFailure): void {
  const notes = request && observed.get(request);
  if (notes) notes.failure ??= failure;
}

/** Remembers the trailer in which Connect will put the status of a gRPC or gRPC-Web call. */
export function noteTrailer(request: IncomingMessage | undefined, trailer: Headers): void {
  const notes = request && observed.get(request);
  if (notes) notes.trailer = trailer;
}

/** The error that a client was sent. */
export interface RequestFailure {
  readonly code: Code;
  readonly message: string;
  readonly rejection?: Rejection | undefined;
}

/**
 * The errors that the Connect library raises before any of our code runs. They have no fields and
 * no class of their own, so only their code and the start of their message identify them.
 */
const LIBRARY_ERRORS: readonly (readonly [Code, string, Omit<RejectionFacts, "problem">])[] = [
  [Code.Internal, "parse binary: ", { reason: "invalid_request" }],
  [Code.InvalidArgument, "cannot decode ", { reason: "invalid_request" }],
  [Code.Unimplemented, "unknown compression ", { reason: "unsupported_media_type" }],
  [
    Code.ResourceExhausted,
    "message size ",
    { reason: "body_size_limit_exceeded", setting: "-distributor.ingestion-body-limit-mb" },
  ],
];

/** Returns the reason and remedy for an error that Connect itself raised, or else undefined. */
export function libraryRejection({ code, rawMessage: problem }: ConnectError): Rejection | undefined {
  const known = LIBRARY_ERRORS.find(([its, start]) => its === code && problem.startsWith(start));
  return known && rejection({ ...known[2], problem });
}

export function connectFailure(error: ConnectError): RequestFailure {
  return {
    code: error.code,
    message: error.rawMessage,
    rejection: rejectionIn(error) ?? libraryRejection(error),
  };
}

/** Formats a failure as the JSON of a Connect error, which plain HTTP routes also use. */
export function plainErrorBody(failure: RequestFailure): string {
  const error = new ConnectError(failure.message, failure.code);
  if (failure.rejection) error.details.push(errorInfoOf(failure.rejection));
  return JSON.stringify(errorToJson(error, undefined));
}

/** An outage fails every request, so the log gets only a sample. */
const LOG_BUDGET = { ratePerSecond: 0.2, burst: 10 };
const REPEAT_AFTER_MS = 10_000;

/**
 * Wraps an observer so that `unavailable` responses are logged, whichever route or protocol sent
 * them. An operator who hears of a 503 can then find its reason in the log.
 */
export function loggingOutages(
  inner: RequestObserver | undefined,
  { logger, clock }: { readonly logger: Pick<Logger, "warn">; readonly clock: Clock },
): RequestObserver {
  const budget = new TokenBucket(LOG_BUDGET, clock);
  let last = { problem: "", atMs: -Infinity };
  let skipped = 0;
  const log = (path: string, problem: string): void => {
    const atMs = clock.monotonicMs();
    const isRepeat = problem === last.problem && atMs - last.atMs < REPEAT_AFTER_MS;
    if (isRepeat || !budget.tryTake()) return void skipped++;
    logger.warn("a request failed with 503", { path, problem, ...(skipped > 0 && { skipped }) });
    last = { problem, atMs };
    skipped = 0;
  };
  return (request, path) => {
    const end = inner?.(request, path);
    // Don't log readiness probes. Their response has the reason, and they fail during every start.
    if (path === "/ready") return end;
    return (failure) => {
      end?.(failure);
      if (failure?.code === Code.Unavailable) log(path, failure.message);
    };
  };
}

function grpcFailure(trailer: Headers | undefined): RequestFailure | undefined {
  const error = trailer && findTrailerError(trailer);
  return error && connectFailure(error);
}

function httpFailure({ writableEnded, statusCode }: ServerResponse): RequestFailure | undefined {
  if (!writableEnded) return { code: Code.Canceled, message: "the connection closed before the response" };
  if (statusCode < 400) return undefined;
  return {
    code: statusCode < 500 ? Code.InvalidArgument : Code.Unavailable,
    message: `the server responded with HTTP status ${statusCode}`,
  };
}
