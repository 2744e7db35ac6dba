import type { ServiceRegistration } from "@hearth/rpc";
import {
  metastoreCheck,
  type ReadinessCheck,
  type RequestObserver,
  type Routes,
  storageCheck,
} from "@hearth/server";
import { bucketLocation } from "@hearth/object-store";
import type { ProcessContext } from "../process-context.ts";

/**
 * The RPC services, HTTP routes and readiness checks that a running component contributes to its
 * process.
 */
export interface Component {
  readonly publicServices?: readonly ServiceRegistration[];
  readonly routes?: readonly Routes[];
  /**
   * Watches the requests on the public port. At most one component of a process has an observer.
   */
  readonly observer?: RequestObserver;
  /**
   * RPC services for operators. They are served on the public port, the admin port or both,
   * depending on `-admin-server.mode`. By default, the server accepts changes through them and
   * through `operatorRoutes` only from local callers.
   */
  readonly operatorServices?: readonly ServiceRegistration[];
  readonly operatorRoutes?: readonly Routes[];
  readonly checks?: readonly ReadinessCheck[];
  /** Starts work that must not delay the start of the process. */
  readonly onListening?: () => void;
}

/**
 * Adds the checks for the bucket and the metastore, which several components depend on. The bucket
 * comes first, because its failure makes other checks fail too, and `/ready` reports the first
 * failure.
 */
export async function withDependencyChecks(
  context: ProcessContext,
  componentChecks: readonly ReadinessCheck[],
): Promise<ReadinessCheck[]> {
  return [...(await storageChecks(context)), ...componentChecks, ...(await metastoreChecks(context))];
}

async function storageChecks(context: ProcessContext): Promise<ReadinessCheck[]> {
  const writes = context.runs("segment-writer") || context.runs("compaction-worker");
  if (!writes && !context.runs("query-backend")) return [];
  const access = { path: bucketLocation(context.settings.storage), use: writes ? "write" : "read" } as const;
  return [storageCheck(await context.openObjectStore(), access)];
}

/**
 * Returns a readiness check that tests whether the metastore is reachable. The list is empty if
 * this process never calls the metastore. It is also empty if this process runs a single-node
 * metastore, which provides its own checks.
 */
async function metastoreChecks(context: ProcessContext): Promise<ReadinessCheck[]> {
  const callers = ["segment-writer", "compaction-worker", "query-frontend", "monitor"] as const;
  const isOnlyNode = context.runs("metastore") && !context.metastoreHasPeers;
  if (isOnlyNode || !callers.some((component) => context.runs(component))) return [];
  const { addresses, metastore } = context.settings;
  const transport = await context.transportTo("metastore", addresses.metastore);
  return [metastoreCheck(transport, context.runs("metastore") ? metastore.serverId : addresses.metastore)];
}
