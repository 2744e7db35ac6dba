export { incomingRequestKey } from "./limits/bounded-requests.ts";
export { CHALLENGE, type DeclaredRoute, needs } from "./access/route-roles.ts";
export { callerOf, identifyCaller } from "./access/callers.ts";
export {
  createServer,
  defaultLimits,
  HearthServer,
  type ListenerSettings,
  type OperatorFunctions,
  type Routes,
  type ServerDeps,
} from "./create-server.ts";
export { limitConnections } from "./connections/connection-limit.ts";
export type { OpenConnections } from "./connections/open-connections.ts";
export { HealthStatus } from "./operations/health.ts";
export { listenProblem, type ListenPlace } from "./connections/listen-problem.ts";
export { type MutualTls, mutualTls, type PeerNames, serverTls } from "./tls/mutual-tls.ts";
export { readTlsFiles, type TlsPaths } from "./tls/pem-files.ts";
export type { RequestFailure } from "./observation/connect-failure.ts";
export { noteFailure, type RequestObserver } from "./observation/observed-requests.ts";
export { onlyReads, type OperatorAccess } from "./access/operator-access.ts";
export { operationsRoutes } from "./operations/operations-routes.ts";
export { HttpRejection, plainErrorHandler, sendPlainError } from "./routing/plain-errors.ts";
export { countWork } from "./limits/request-memory.ts";
export { readBody } from "./limits/read-body.ts";
export { replaceReadTimeout } from "./connections/read-timeout.ts";
export { Readiness, type ReadinessCheck, type ReadinessScope } from "./operations/readiness.ts";
export { acceptsEncoding } from "./routing/response-gzip.ts";
export { loggingOutages } from "./observation/outage-log.ts";
export { accessOnAdminPort, accessOnClientPort, movedServices } from "./access/admin-server.ts";
export { internalTlsSettings } from "./tls/internal-tls.ts";
export type { TlsSource } from "./connections/tls-acceptor.ts";
export { CertificateFiles, type CertificateSettings } from "./tls/certificate-files.ts";
export { handshakeOptions, httpTlsSettings } from "./tls/http-tls-settings.ts";
export { TlsMetrics } from "./tls/metrics.ts";
export { metastoreCheck, componentCheck, storageCheck } from "./operations/dependency-checks.ts";
export { registerOutageRoutes, type Outage } from "./operations/outage-routes.ts";
export { ProcessHealth } from "./operations/process-health.ts";
export { clientSignal } from "./routing/client-signal.ts";
export { gatewayService } from "./routing/gateway.ts";
