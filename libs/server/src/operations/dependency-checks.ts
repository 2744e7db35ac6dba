import { createClient, type Transport } from "@connectrpc/connect";
import type { DescService } from "@bufbuild/protobuf";
import { metastoreClients, type Connection } from "@hearth/rpc/clients";
import { diskErrorOf, operatorMessage } from "@hearth/errors";
import { Health, HealthCheckResponse_ServingStatus as ServingStatus } from "@hearth/proto/grpc/health/v1";
import { checkReadAccess, StorageError, type ObjectStore } from "@hearth/object-store";

import { FAILED_CHECK_HEADER, NOT_SERVING_HEADER } from "./health.ts";
import type { ReadinessCheck } from "./readiness.ts";

/**
 * Readiness checks for a process's dependencies, namely object storage and other processes. Each
 * check costs one request or one small write.
 */

const STORAGE = "object storage";
const TIMEOUT_MS = 2_000;
/** We wait longer for another process than it waits for its own checks (see `ProcessHealth`). */
const COMPONENT_TIMEOUT_MS = 2_700;

/**
 * Returns a readiness check that verifies access to the bucket.
 *
 * @param use - the kind of access to verify. A process that never writes should pass `read`,
 *   because its bucket may be mounted read-only.
 */
export function storageCheck(
  objectStore: Pick<ObjectStore, "checkAccess" | "head">,
  { path, use }: { readonly path: string; readonly use: "read" | "write" },
): ReadinessCheck<string> {
  // This signal is never aborted. If a check is stuck in a system call, aborting it would not free
  // its thread. It would only allow the next check to start and tie up a second thread.
  const { signal } = new AbortController();
  const access =
    use === "write" ? () => objectStore.checkAccess(signal) : () => checkReadAccess(objectStore, signal);
  return {
    name: STORAGE,
    covers: "storage",
    async check() {
      try {
        await access();
        return undefined;
      } catch (error) {
        const { message } = diskErrorOf(error, path) ?? (error as Error);
        return `cannot ${use} profiles in ${path}: ${error instanceof StorageError ? error.report : message}`;
      }
    },
  };
}

/**
 * Returns a readiness check that passes if the metastore has a leader and the leader serves
 * queries. The check therefore fails when a different metastore owns the bucket, because the leader
 * then rejects all queries.
 *
 * @param transport - a transport that routes calls to the leader.
 */
export function metastoreCheck(transport: Transport, address: string): ReadinessCheck {
  const { index } = metastoreClients(transport);
  return {
    name: "metastore",
    covers: "others",
    async check() {
      try {
        await index.getBlocks({}, { timeoutMs: TIMEOUT_MS });
        return undefined;
      } catch (error) {
        return `no metastore is serving at ${address}; check its /ready, or correct -metastore.address: ${operatorMessage(error as Error)}`;
      }
    },
  };
}

export interface ComponentAddress {
  /** The name that error messages use for the component, such as `query backend`. */
  readonly name: string;
  /**
   * The RPC service whose health is checked. Every instance being checked must provide this
   * service.
   */
  readonly service: DescService;
  readonly address: string;
  /** The flag that configures `address`, for use in error messages. */
  readonly flag: string;
}

/**
 * Returns a readiness check for a service that runs in other processes. The check passes if at
 * least one instance of the service is accepting calls.
 */
export function componentCheck(
  pool: { readonly members: readonly Connection[] },
  { name, service, address, flag }: ComponentAddress,
): ReadinessCheck {
  return {
    name,
    covers: "others",
    async check() {
      const { members } = pool;
      const problems = await Promise.all(members.map((member) => problemOf(member, service.typeName)));
      if (problems.includes(undefined)) return undefined;
      // The reason that a running process gives says more than a failure to connect.
      const reported = problems.find((problem) => problem?.isRunning);
      if (reported) {
        const reason = `${reported.reason} (reported from ${address})`;
        if (reported.check === STORAGE) return { name: STORAGE, reason };
        return reported.check ? `${reported.check} not ready: ${reason}` : reason;
      }
      const reason = problems[0]?.reason ?? "the host name resolves to no address";
      return `no ${name} is ready at ${address}; start one there, or correct ${flag}: ${reason}`;
    },
  };
}

/**
 * Sends a health check for `service` to one process. Returns a description of the problem, or
 * undefined if the service is healthy.
 */
async function problemOf(
  member: Transport,
  service: string,
): Promise<{ check?: string; reason: string; isRunning: boolean } | undefined> {
  let check = "";
  let reason = "";
  const onHeader = (header: Headers): void => {
    check = decodeURIComponent(header.get(FAILED_CHECK_HEADER) ?? "");
    reason = decodeURIComponent(header.get(NOT_SERVING_HEADER) ?? "");
  };
  try {
    const { status } = await createClient(Health, member).check(
      { service },
      { timeoutMs: COMPONENT_TIMEOUT_MS, onHeader },
    );
    if (status === ServingStatus.SERVING) return undefined;
    return { check, reason: reason || "it is not ready; check its /ready", isRunning: true };
  } catch (error) {
    return { reason: operatorMessage(error as Error), isRunning: false };
  }
}
