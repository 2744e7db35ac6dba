import type { ServiceRegistration } from "@hearth/rpc";
import type { ReadinessCheck, RequestObserver, Routes } from "@hearth/server";

/**
 * The RPC services, HTTP routes and readiness checks that a running part contributes to its
 * process.
 */
export interface Part {
  readonly publicServices: readonly ServiceRegistration[];
  readonly routes: readonly Routes[];
  /** Watches the requests on the public port. At most one part of a process has an observer. */
  readonly observer?: RequestObserver;
  /**
   * RPC services for operators. They are served on the public port, the admin port or both,
   * depending on `-admin-server.mode`. By default, the server accepts changes through them and
   * through `operatorRoutes` only from local callers.
   */
  readonly operatorServices: readonly ServiceRegistration[];
  readonly operatorRoutes: readonly Routes[];
  readonly checks: readonly ReadinessCheck[];
  /** Starts work that must not delay the start of the process. */
  readonly onListening?: () => void;
}

/**
 * Returns a `Part` with no public or operator endpoints, for a service that is only used
 * internally.
 */
export function internalPart(checks: readonly ReadinessCheck[] = []): Part {
  return { publicServices: [], routes: [], operatorServices: [], operatorRoutes: [], checks };
}
