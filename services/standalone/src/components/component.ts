import type { ServiceRegistration } from "@hearth/rpc";
import type { ReadinessCheck, RequestObserver, Routes } from "@hearth/server";

/**
 * The RPC services, HTTP routes and readiness checks that a running component contributes to its
 * process.
 */
export interface Component {
  readonly publicServices: readonly ServiceRegistration[];
  readonly routes: readonly Routes[];
  /**
   * Watches the requests on the public port. At most one component of a process has an observer.
   */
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
 * Returns a `Component` with no public or operator endpoints, for a service that is only used
 * internally.
 */
export function internalComponent(checks: readonly ReadinessCheck[] = []): Component {
  return { publicServices: [], routes: [], operatorServices: [], operatorRoutes: [], checks };
}
