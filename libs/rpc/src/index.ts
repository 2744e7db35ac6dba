export {
  abortReason,
  fromConnectError,
  httpStatusOf,
  isAbort,
  isExpected,
  retryAfterSeconds,
  toConnectError,
} from "./error-mapping.ts";
export {
  callerKey,
  callerTimeKey,
  receivedMessageInterceptor,
  receivedMessageKey,
  requestIdKey,
  singleTenant,
  type Tenants,
  tenantsKey,
  timeLimitMs,
} from "./call-context.ts";
export { outcomeOf, requestMetrics, type RequestMetrics } from "./call-metrics.ts";
export { acceptAnyUtf8, binaryOptions, jsonOptions } from "./codec.ts";
export { decodeRetryInfo, errorInfoOf, rejectionIn, statusOf } from "./error-details.ts";
export { errorInterceptor, serverInterceptors } from "./server-interceptors.ts";
export { gzipCompression, statedSize } from "./gzip.ts";
export { type CallToken, INTERNAL_CHALLENGE, INTERNAL_TOKEN_HEADER } from "./call-token.ts";
export { http2Transport, type Http2TransportSettings } from "./http2-transport.ts";
export { inProcessTransport } from "./in-process-transport.ts";
export {
  type AuditedMethod,
  implement,
  implementOnDemand,
  type JsonToBinary,
  methodPath,
  mountServices,
  type ServiceRegistration,
  type ServiceRoles,
  type UnaryMethod,
  unaryMethods,
} from "./service-registration.ts";
export { serveOnSocket } from "./socket-server.ts";
export { needsTenant, requestGate, type AdmitCall } from "./request-gate.ts";
export { undiciTransport, type ClientTls, type ClosableTransport } from "./undici-transport.ts";
export { acceptsOption } from "./accept-options.ts";
export { type ResponseForm, responseFormKey, encodedMessage, preEncodedResponse } from "./response-form.ts";
export { sentMessageKey, unknownFieldsOf } from "./unknown-fields.ts";
