/**
 * A request can be rejected at many points before it reaches its handler, and each protocol reports
 * errors differently. This module lets a service learn how a request ended, wherever that happened.
 */
import type { IncomingMessage, ServerResponse } from "node:http";

import { Code } from "@connectrpc/connect";
import { findTrailerError } from "@connectrpc/connect/protocol-grpc";

import { connectFailure, type RequestFailure } from "./connect-failure.ts";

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
