import { Code, type ConnectError, type Interceptor } from "@connectrpc/connect";
import { CanceledError } from "@hearth/errors";
import { activeTraceId, type Logger } from "@hearth/telemetry";

import { abortReason, isAbort } from "./abort-reason.ts";
import { callerKey, requestIdKey, tenantsKey } from "./call-context.ts";
import { isExpected, toConnectError } from "./error-mapping.ts";
import { RAFT_NODE_TYPE } from "./raft-node-detail.ts";
import { methodPath } from "./service-registration.ts";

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
