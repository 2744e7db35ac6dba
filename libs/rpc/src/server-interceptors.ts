import { Code, type ConnectError, type Interceptor } from "@connectrpc/connect";
import { CanceledError } from "@hearth/errors";
import { type Clock, deadline, systemClock } from "@hearth/runtime";
import { activeTraceId, type Logger, withRequestSpan } from "@hearth/telemetry";

import { abortReason, isAbort, isExpected, toConnectError } from "./error-mapping.ts";
import { callerKey, requestIdKey, tenantsKey } from "./call-context.ts";
import { callMetricsInterceptor, type RequestMetrics } from "./call-metrics.ts";
import { RAFT_NODE_TYPE } from "./error-details.ts";
import { methodPath } from "./service-registration.ts";

export interface ServerInterceptorOptions {
  readonly logger: Logger;
  readonly clock: Clock;
  /** The maximum duration of a unary call. */
  readonly maxDurationMs: number;
  /**
   * If set, each call is recorded in these metrics as an RPC. Set this only for internal calls,
   * because the server already counts public calls as HTTP requests.
   */
  readonly metrics?: RequestMetrics;
}

/** Returns the interceptors that wrap every RPC handler, outermost first. */
export function serverInterceptors(options: ServerInterceptorOptions): Interceptor[] {
  const { logger, clock, maxDurationMs, metrics } = options;
  return [
    ...(metrics ? [callMetricsInterceptor(metrics, clock)] : []),
    traceInterceptor(),
    errorInterceptor(logger),
    deadlineInterceptor(maxDurationMs),
  ];
}

type Call = Parameters<ReturnType<Interceptor>>[0];

/**
 * Returns an interceptor that converts a handler's errors to `ConnectError`s for the client. Errors
 * caused by bugs or corrupt data are also logged. Interceptors that wrap this one must not throw
 * errors of their own, because those errors would not be converted.
 */
export function errorInterceptor(logger: Logger): Interceptor {
  return (next) => async (request) => {
    const mapped = (error: unknown): ConnectError => mapAndLog(logger, request, error);
    try {
      const response = await next(
        request.stream ? { ...request, message: mapErrors(request.message, asDisconnect) } : request,
      );
      return response.stream ? { ...response, message: mapErrors(response.message, mapped) } : response;
    } catch (error) {
      throw mapped(error);
    }
  };
}

async function* mapErrors<T>(
  messages: AsyncIterable<T>,
  mapped: (error: unknown) => unknown,
): AsyncIterable<T> {
  try {
    yield* messages;
  } catch (error) {
    throw mapped(error);
  }
}

/**
 * Converts an error from reading a request stream. Connect reports invalid messages with its own
 * error type, so any other error means that the client has gone away.
 */
function asDisconnect(error: unknown): unknown {
  return isExpected(error) ? error : new CanceledError("the client disconnected", { cause: error });
}

function mapAndLog(logger: Logger, request: Call, thrown: unknown): ConnectError {
  // An aborted handler typically throws a generic abort error. Report the signal's reason instead,
  // because it says why the call was aborted.
  const error = request.signal.aborted && isAbort(thrown) ? abortReason(request.signal) : thrown;
  const mapped = toConnectError(error);
  // Hide the Raft leader's address from clients. It is only meant for our own processes.
  if (request.contextValues.get(callerKey))
    mapped.details = mapped.details.filter((detail) => !("type" in detail && detail.type === RAFT_NODE_TYPE));
  if (isOurFault(error, mapped)) {
    logger.error("request failed", {
      method: methodPath(request.method),
      code: Code[mapped.code],
      tenant: request.contextValues.get(tenantsKey).join("|"),
      requestId: request.contextValues.get(requestIdKey),
      traceId: activeTraceId(),
      error,
    });
  }
  return mapped;
}

function isOurFault(error: unknown, mapped: ConnectError): boolean {
  return !isExpected(error) || mapped.code === Code.Internal || mapped.code === Code.DataLoss;
}

/**
 * Returns an interceptor that ends a unary call after `maxDurationMs`, or earlier if the client's
 * deadline passes or the client disconnects. It aborts the handler's signal with a `DomainError`
 * and stops waiting for the handler, so the client gets a timely response even if the handler
 * ignores the signal. Streaming calls have no time limit.
 */
function deadlineInterceptor(maxDurationMs: number): Interceptor {
  return (next) => async (request) => {
    if (request.stream) return next(request);
    using limit = deadline(maxDurationMs, systemClock);
    const { signal } = limit;
    const { promise: aborted, reject } = Promise.withResolvers<never>();
    signal.addEventListener("abort", () => reject(signal.reason));
    // Convert the abort reason: it may be a `ConnectError`, and handlers expect a `DomainError`.
    const onCallerAbort = (): void => limit.abort(abortReason(request.signal));
    if (request.signal.aborted) onCallerAbort();
    else request.signal.addEventListener("abort", onCallerAbort);
    try {
      return await Promise.race([next({ ...request, signal }), aborted]);
    } finally {
      request.signal.removeEventListener("abort", onCallerAbort);
    }
  };
}

/**
 * Returns an interceptor that creates a span for each call. The span joins the trace identified by
 * the request headers. For an in-process call, it joins the current trace.
 */
function traceInterceptor(): Interceptor {
  return (next) => (request) => {
    const tenant = request.contextValues.get(tenantsKey).join("|");
    const origin = {
      header: (name: string) => request.header.get(name) ?? undefined,
      attributes: { "rpc.system.name": "connectrpc", ...(tenant === "" ? {} : { tenant }) },
    };
    return withRequestSpan(methodPath(request.method).slice(1), origin, () => next(request));
  };
}
