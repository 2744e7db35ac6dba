import { create } from "@bufbuild/protobuf";
import { deletionToWire, tenantDeletedMs } from "@hearth/block/deletions";
import { InvalidArgumentError } from "@hearth/errors";
import {
  DataDeletionService,
  DeletionReachSchema,
  DeletionState,
  DeletionStatusSchema,
  ListDeletionsResponseSchema,
  RequestDeletionResponseSchema,
  type DeletionStatus as WireStatus,
  type RequestDeletionRequest,
  type RequestDeletionResponse,
} from "@hearth/proto/hearth/metastore/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";
import { DELETION_LIMITS } from "../deletions/deletion.ts";
import type { DeletionReach } from "../deletions/deletion-reach.ts";
import type { DeletionRegistry } from "../leader/proposals/deletion-registry.ts";
import { deletionsOf, statusOf, type DeletionStage, type DeletionStatus } from "../state/deletion-status.ts";
import { readRequest } from "../deletions/request-codec.ts";
import type { Reader } from "../state-reader.ts";

export interface DeletionServiceDeps {
  readonly registry: DeletionRegistry;
  readonly reader: Reader;
}

const STATES: Readonly<Record<DeletionStage, DeletionState>> = {
  rewriting: DeletionState.REWRITING,
  removing: DeletionState.REMOVING,
  done: DeletionState.DONE,
  ended: DeletionState.ENDED,
};

/**
 * Implements `DataDeletionService`, which lets users request the deletion of data and track its
 * progress.
 */
export function deletionService(deps: DeletionServiceDeps): ServiceRegistration {
  return implement(DataDeletionService, {
    requestDeletion: (request, context) => requestDeletion(deps, request, context.signal),
    listDeletions: (request, context) =>
      deps.reader.read(context.signal, (state) => {
        const all = deletionsOf(state, request.tenant);
        const wanted = all.filter(
          ({ deletion }) => request.number === 0n || BigInt(deletion.number) === request.number,
        );
        return create(ListDeletionsResponseSchema, { deletions: wanted.map(statusToWire) });
      }),
    getDeletionsInForce: ({ tenants, afterNumber }, context) =>
      deps.reader.read(context.signal, ({ deletions: { table } }) => {
        const all =
          tenants.length === 0
            ? [...table.inForce()]
            : [...new Set(tenants)].flatMap((tenant) => table.ofTenant(tenant));
        const later = all.filter(({ number }) => number > (afterNumber ?? Infinity));
        return {
          lastNumber: BigInt(table.lastNumber),
          tenantDeletedMs: BigInt(tenantDeletedMs(all)),
          deletions: later
            .sort((a, b) => a.number - b.number)
            .map((each) => ({ deletion: deletionToWire(each), requestedMs: BigInt(each.requestedMs) })),
        };
      }),
  });
}

async function requestDeletion(
  { registry, reader }: DeletionServiceDeps,
  wire: RequestDeletionRequest,
  signal: AbortSignal,
): Promise<RequestDeletionResponse> {
  const request = readRequest(wire, DELETION_LIMITS.inForce);
  if (typeof request === "string") throw new InvalidArgumentError(request);
  const reach = reachToWire(await registry.reach(request, signal));
  if (wire.dryRun) return create(RequestDeletionResponseSchema, { reach });
  const deletion = await registry.request(request, signal, Number(wire.callerTimeMs));
  const status = await reader.read(signal, (state) => statusOf(state, deletion));
  return create(RequestDeletionResponseSchema, { reach, deletion: statusToWire(status) });
}

function reachToWire({ wholeBlocks, partialBlocks, profiles, sizeBytes }: DeletionReach) {
  return create(DeletionReachSchema, {
    wholeBlocks: BigInt(wholeBlocks),
    partialBlocks: BigInt(partialBlocks),
    profiles: BigInt(profiles),
    sizeBytes: BigInt(sizeBytes),
  });
}

function statusToWire({ deletion, stage, ...counts }: DeletionStatus): WireStatus {
  return create(DeletionStatusSchema, {
    deletion: deletionToWire(deletion),
    requestedBy: deletion.requestedBy,
    reason: deletion.reason,
    requestedMs: BigInt(deletion.requestedMs),
    state: STATES[stage],
    touchedBlocks: BigInt(counts.touchedBlocks),
    quarantinedBlocks: BigInt(counts.quarantinedBlocks),
    pendingObjects: BigInt(counts.pendingObjects),
    clearedMs: BigInt(deletion.clearedMs ?? 0),
    goneMs: BigInt(deletion.goneMs ?? 0),
    endedMs: BigInt(deletion.endedMs ?? 0),
  });
}
