export { abortReason, CALL_IS_OVER, isAbort } from "./abort-reason.ts";
export {
  callerKey,
  callerTimeKey,
  requestIdKey,
  singleTenant,
  tenantsKey,
  timeLimitMs,
  type Tenants,
} from "./call-context.ts";
export { outcomeOf, requestMetrics, type RequestMetrics } from "./call-metrics.ts";
export { acceptAnyUtf8, binaryOptions, jsonOptions } from "./codec-options.ts";
export { errorInfoOf, rejectionIn, statusOf } from "./error-info.ts";
export { errorInterceptor } from "./error-interceptor.ts";
export {
  fromConnectError,
  httpStatusOf,
  isExpected,
  retryAfterSeconds,
  toConnectError,
} from "./error-mapping.ts";
export { gzipCompression, statedSize } from "./gzip.ts";
export { type CallToken, INTERNAL_CHALLENGE, INTERNAL_TOKEN_HEADER } from "./call-token.ts";
export { http2Transport, type Http2TransportSettings } from "./http2-transport.ts";
export { inProcessTransport } from "./in-process-transport.ts";
export { decodeRetryInfo } from "./retry-info.ts";
export { serverInterceptors } from "./server-interceptors.ts";
export {
  implement,
  implementOnDemand,
  methodPath,
  mountServices,
  type AuditedMethod,
  type ServiceRoles,
  type JsonToBinary,
  type ServiceRegistration,
} from "./service-registration.ts";
export { serveOnSocket } from "./socket-server.ts";
export { receivedMessageInterceptor, receivedMessageKey } from "./received-message.ts";
export { needsTenant, requestGate, type AdmitCall } from "./request-gate.ts";
export { unaryMethods, type UnaryMethod } from "./unary-methods.ts";
export { undiciTransport, type ClientTls, type ClosableTransport } from "./undici-transport.ts";
export { acceptsOption } from "./accept-options.ts";
export { type ResponseForm, responseFormKey, encodedMessage, writtenResponse } from "./response-form.ts";
export { sentMessageKey, unknownFieldsOf } from "./unknown-fields.ts";
