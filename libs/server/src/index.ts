export { incomingRequestKey } from "./bounded-requests.ts";
export { callerOf, identifyCaller } from "./callers.ts";
export {
  createServer,
  defaultLimits,
  HearthServer,
  type ListenerSettings,
  type OperatorFunctions,
  type Routes,
  type ServerDeps,
} from "./create-server.ts";
export { DualProtocolServer, type ConnectionLimits } from "./dual-protocol-server.ts";
export { HealthStatus, NOT_SERVING_HEADER, PROCESS_ONLY } from "./health.ts";
export { listenProblem, type ListenPlace } from "./listen-problem.ts";
export { readTlsFiles, serverTls, type ServerTls, type TlsPaths } from "./mutual-tls.ts";
export { noteFailure, type RequestFailure, type RequestObserver } from "./observed-requests.ts";
export type { OperatorAccess } from "./operator-access.ts";
export { operationsRoutes, type ConfigPages, type OperationsDeps } from "./operations-routes.ts";
export { plainErrorHandler, sendPlainError } from "./plain-errors.ts";
export { readBody } from "./read-body.ts";
export { replaceReadTimeout } from "./read-timeout.ts";
export { Readiness, type CheckResult, type ReadinessCheck, type ReadinessScope } from "./readiness.ts";
export { acceptsEncoding } from "./response-gzip.ts";
export { loggingOutages } from "./outage-log.ts";
