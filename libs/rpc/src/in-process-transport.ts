import { create, type MessageShape } from "@bufbuild/protobuf";
import { createHandlerContext, type Interceptor, type Transport } from "@connectrpc/connect";
import { invokeUnaryImplementation } from "@connectrpc/connect/protocol";
import { UnimplementedError } from "@hearth/errors";
import { deadline, remainingMs, systemClock } from "@hearth/runtime";

import { CALL_IS_OVER, fromConnectError } from "./error-mapping.ts";
import { callerTimeKey } from "./call-context.ts";
import {
  methodPath,
  type ServiceRegistration,
  type UnaryMethod,
  unaryMethods,
} from "./service-registration.ts";

/**
 * Creates a transport that lets generated clients call services in the same process, without
 * sockets or serialization. It uses the same `interceptors` and error mapping as a network call, so
 * errors, deadlines and metrics behave the same way. Failed calls reject with a `DomainError`.
 *
 * Messages are passed by reference, so neither side may modify a message after handing it over.
 * Streaming is not supported, because no internal service needs it within a process.
 */
export function inProcessTransport(
  registrations: readonly ServiceRegistration[],
  interceptors: readonly Interceptor[],
): Transport {
  const methods = unaryMethods(registrations, Number.MAX_SAFE_INTEGER);
  const chain = [...interceptors];
  return {
    async unary(method, signal, timeoutMs, header, input, contextValues) {
      const spec = unarySpec(methods, methodPath(method));
      // Connect's own timer would also count the time in which the process could not run.
      using limit = timeoutMs === undefined ? undefined : deadline(timeoutMs, systemClock, signal);
      const requestSignal = limit?.signal ?? signal;
      const context = createHandlerContext({
        service: method.parent,
        method,
        protocolName: "in-process",
        requestMethod: "POST",
        url: methodPath(method),
        ...(requestSignal === undefined ? {} : { requestSignal }),
        ...(header === undefined ? {} : { requestHeader: header }),
        ...(contextValues === undefined ? {} : { contextValues }),
      });
      try {
        context.values.set(callerTimeKey, remainingMs(requestSignal));
        const request = create(method.input, input);
        const message = await invokeUnaryImplementation(spec, context, request, chain);
        return {
          stream: false,
          service: method.parent,
          method,
          header: context.responseHeader,
          trailer: context.responseTrailer,
          message: message as MessageShape<typeof method.output>,
        };
      } catch (error) {
        throw fromConnectError(error);
      } finally {
        context.abort(CALL_IS_OVER);
      }
    },
    stream: (method) =>
      Promise.reject(
        new UnimplementedError(`streams are not supported in process: method=${methodPath(method)}`),
      ),
  };
}

function unarySpec(methods: ReadonlyMap<string, UnaryMethod>, path: string): UnaryMethod["spec"] {
  const method = methods.get(path);
  if (method === undefined)
    throw new UnimplementedError(`method is not available in this process: method=${path}`);
  return method.spec;
}
