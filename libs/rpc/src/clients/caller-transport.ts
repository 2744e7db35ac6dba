import { createClient, type Transport } from "@connectrpc/connect";
import { UnimplementedError } from "@hearth/errors";
import { GatewayService } from "@hearth/proto/hearth/gateway/v1";
import { systemClock, TimeSlicer } from "@hearth/runtime";
import type { Caller } from "@hearth/tenancy";

import { decodeInParts, encodeRequest, errorOf } from "../codec.ts";
import { methodPath } from "../service-registration.ts";
import { timeLeftMs } from "./service-pool.ts";

/**
 * Creates a transport with which generated clients call the public APIs on behalf of `caller`. The
 * calls pass through `hearth.gateway.v1.GatewayService`, so they behave the same in memory and over
 * the network. Failed calls reject with a `DomainError`.
 *
 * The users of this transport, such as the ruler (which evaluates recording rules), run on the main
 * thread, and a tenant's data decides how large the responses are. Responses are therefore limited
 * in size, and decoded a little at a time.
 *
 * @param gatewayFor - returns the transport to a process that serves the RPC service of this name.
 * @param onResponse - is told the size of each response before it is decoded, and may throw.
 */
export function callerTransport(
  caller: Caller,
  gatewayFor: (serviceName: string) => Transport,
  onResponse?: (sizeBytes: number) => void,
): Transport {
  return {
    async unary(method, signal, timeoutMs, header, input) {
      const request = {
        caller: { tenants: [...caller.tenants] },
        path: methodPath(method),
        headers: Object.fromEntries(new Headers(header)),
        body: encodeRequest(method.input, input),
      };
      // Always pass a timeout, because the in-process transport has no default one.
      const options = { timeoutMs: timeoutMs ?? timeLeftMs(signal), ...(signal && { signal }) };
      const gateway = createClient(GatewayService, gatewayFor(method.parent.typeName));
      const { httpStatus, headers, body } = await gateway.call(request, options);
      const responseHeader = new Headers(headers);
      if (httpStatus !== 200) throw errorOf(httpStatus, responseHeader, body);
      const steps = decodeInParts(method.output, body);
      onResponse?.(body.length);
      return {
        stream: false,
        service: method.parent,
        method,
        header: responseHeader,
        trailer: new Headers(),
        message: await new TimeSlicer(systemClock).finish(steps, signal ?? new AbortController().signal),
      };
    },
    stream: (method) =>
      Promise.reject(new UnimplementedError(`the gateway carries no streams: method=${methodPath(method)}`)),
  };
}
