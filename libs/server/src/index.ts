export { incomingRequestKey } from "./limits/bounded-requests.ts";
export { CHALLENGE, type DeclaredRoute, needs } from "./access/roles.ts";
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
export { limitConnections, type OpenConnections } from "./connections/open-connections.ts";
export { HealthStatus, ProcessHealth } from "./operations/health.ts";
export { listenProblem, type ListenPlace } from "./connections/listen.ts";
export {
  internalTlsSettings,
  type MutualTls,
  mutualTls,
  type PeerNames,
  serverTls,
} from "./tls/mutual-tls.ts";
export { readTlsFiles, type TlsPaths } from "./tls/pem-files.ts";
export {
  loggingOutages,
  noteFailure,
  type RequestFailure,
  type RequestObserver,
} from "./observation/observed-requests.ts";
export {
  accessOnAdminPort,
  accessOnClientPort,
  movedServices,
  onlyReads,
  type OperatorAccess,
} from "./access/operator-access.ts";
export { operationsRoutes, type Outage, registerOutageRoutes } from "./operations/operations-routes.ts";
export { HttpRejection, plainErrorHandler, sendPlainError } from "./routing/plain-errors.ts";
export { countEstimate, waitToDecode } from "./limits/in-flight.ts";
export { readBody } from "./limits/read-body.ts";
export { replaceReadTimeout } from "./connections/dual-protocol-server.ts";
export { Readiness, type ReadinessCheck, type ReadinessScope } from "./operations/readiness.ts";
export { acceptsEncoding } from "./routing/response-gzip.ts";
export type { TlsSource } from "./connections/tls-acceptor.ts";
export { CertificateFiles, type CertificateSettings, TlsMetrics } from "./tls/certificate-files.ts";
export { handshakeOptions, httpTlsSettings } from "./tls/http-tls-settings.ts";
export { metastoreCheck, componentCheck, storageCheck } from "./operations/dependency-checks.ts";
export { clientSignal } from "./observation/client-signal.ts";
export { gatewayService } from "./routing/gateway.ts";
