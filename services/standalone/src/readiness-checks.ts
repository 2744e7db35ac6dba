import { createClient, type Transport } from "@connectrpc/connect";
import type { DescService } from "@bufbuild/protobuf";
import { metastoreClients, type Connection } from "@hearth/clients";
import { diskErrorOf } from "@hearth/errors";
import { Health, HealthCheckResponse_ServingStatus as ServingStatus } from "@hearth/proto/grpc/health/v1";
import { checkReadAccess, StorageError, type ObjectStore } from "@hearth/object-store";
import type { ReadinessCheck } from "@hearth/server";

/**
 * Readiness checks for the dependencies of a process: object storage and other processes. Each
 * check costs one request or one small write.
 */

const TIMEOUT_MS = 2_000;

/**
 * Checks access to the bucket.
 *
 * @param use - `read` for a process that never writes: its bucket may be mounted read-only.
 */
export function storageCheck(
  objectStore: Pick<ObjectStore, "checkAccess" | "head">,
  { path, use }: { readonly path: string; readonly use: "read" | "write" },
): ReadinessCheck {
  // Never abort a check: a hanging system call would keep its thread anyway, and the next check
  // would block another one.
  const { signal } = new AbortController();
  const access =
    use === "write" ? () => objectStore.checkAccess(signal) : () => checkReadAccess(objectStore, signal);
  return {
    name: "object storage",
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
 * Checks that the metastore has a leader that answers queries. The leader refuses them if another
 * metastore owns the bucket.
 *
 * @param transport - transport to the leader.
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
        return `no metastore is serving at ${address}; check its /ready, or correct -metastore.address: ${(error as Error).message}`;
      }
    },
  };
}

export interface PartAddress {
  /** Name of the part in messages, such as `query backend`. */
  readonly name: string;
  /** A service that every process running the part reports as healthy. */
  readonly service: DescService;
  readonly address: string;
  /** Flag that sets the address. */
  readonly flag: string;
}

/** Checks that a part accepts calls in at least one of its processes. */
export function partCheck(
  pool: { readonly members: readonly Connection[] },
  { name, service, address, flag }: PartAddress,
): ReadinessCheck {
  return {
    name,
    covers: "others",
    async check() {
      const { members } = pool;
      const answers = await Promise.all(members.map((member) => problemOf(member, service.typeName)));
      if (answers.includes(undefined)) return undefined;
      const [reason = "the host name resolves to no address"] = answers;
      return `no ${name} is ready at ${address}; start one there, or correct ${flag}: ${reason}`;
    },
  };
}

/** Returns why a process does not serve `service`; undefined if it does. */
async function problemOf(member: Transport, service: string): Promise<string | undefined> {
  try {
    const { status } = await createClient(Health, member).check({ service }, { timeoutMs: TIMEOUT_MS });
    return status === ServingStatus.SERVING ? undefined : "it is not ready; check its /ready";
  } catch (error) {
    return (error as Error).message;
  }
}
