import type { IncomingMessage, ServerResponse } from "node:http";
import { constants, type Http2ServerRequest } from "node:http2";

import type { InternalToken } from "@hearth/auth";
import type { Clock } from "@hearth/runtime";
import type { Caller, CallerSettings } from "@hearth/tenancy";

import { fairnessKeyOfClient, isPeer, UNAUTHENTICATED } from "../access/callers.ts";
import type { DeclaredRoute } from "../access/roles.ts";
import { countBytes, InFlightLimit } from "./in-flight.ts";

/** Roughly the resident memory of an open request, without its headers and its body. */
const REQUEST_BYTES = 32 << 10;
/** An HTTP/2 request with a body takes this much more, mostly for the stages of an RPC. */
const STREAMED_BODY_BYTES = 32 << 10;
/** The memory that the name or the value of a header takes besides its text. */
const HEADER_BYTES = 32;
/** The total on an internal port. It is only for strangers, who get nothing but 401 there. */
const INTERNAL_PORT_BYTES = 16 << 20;

interface NewRequest {
  readonly request: IncomingMessage | Http2ServerRequest;
  readonly response: ServerResponse;
  readonly caller: Caller;
  /** The path under which the request's route was registered, or undefined if it has none. */
  readonly route: string | undefined;
}

interface AdmissionDeps {
  readonly clock: Clock;
  /** Is undefined on an internal port. */
  readonly callers?: CallerSettings;
  readonly internalToken?: InternalToken | undefined;
  readonly declared: readonly DeclaredRoute[];
}

/**
 * Returns a function that enters each request of a port into its limit on requests in flight. If the
 * request does not fit, that function resets its HTTP/2 stream and returns false. With HTTP/1.1, it
 * throws a `ResourceExhaustedError`.
 */
export function admission(
  { maxRequestMemoryBytes = 0, pathPrefix }: { maxRequestMemoryBytes?: number; pathPrefix: string },
  { clock, callers, internalToken, declared }: AdmissionDeps,
): (arrival: NewRequest) => boolean {
  const limit = new InFlightLimit(callers ? maxRequestMemoryBytes : INTERNAL_PORT_BYTES, clock);
  return ({ request, response, caller, route }) => {
    if (!callers && isPeer(caller, internalToken)) return true;
    const path = route?.slice(pathPrefix.length);
    const role = declared.find((each) => each.path === path)?.role;
    const incoming = request as IncomingMessage;
    const tenant = callers ? fairnessKeyOfClient(caller) : UNAUTHENTICATED;
    limit.open(incoming, response, tenant, role === "write" ? "pushes" : "queries");
    // Health probes must pass while strangers hold all they can. The limit on connections bounds
    // them, since an HTTP/1.1 connection serves one request at a time.
    if (role === "none" && !("stream" in request)) return true;
    try {
      countBytes(incoming, sizeOf(request));
      return true;
    } catch (error) {
      if (!("stream" in request)) throw error;
      // A response could itself wait for its reader. This code says that it is safe to send again.
      request.stream.close(constants.NGHTTP2_REFUSED_STREAM);
      request.stream.destroy();
      return false;
    }
  };
}

/** Headers are counted because HTTP/2 can repeat a large one for a single byte. */
function sizeOf(request: IncomingMessage | Http2ServerRequest): number {
  const hasStreamedBody = "stream" in request && !request.stream.endAfterHeaders;
  const headerBytes = request.rawHeaders.reduce((sum, { length }) => sum + length + HEADER_BYTES, 0);
  return REQUEST_BYTES + headerBytes + (hasStreamedBody ? STREAMED_BODY_BYTES : 0);
}
