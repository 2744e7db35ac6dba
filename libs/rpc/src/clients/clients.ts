import { type Client, createClient, type Transport } from "@connectrpc/connect";
import {
  CompactionService,
  DataDeletionService,
  IndexService,
  MetadataQueryService,
  TenantService,
} from "@hearth/proto/hearth/metastore/v1";
import { QueryBackendService } from "@hearth/proto/hearth/query/v1";
import { SegmentWriterService } from "@hearth/proto/hearth/segmentwriter/v1";

import type { ServicePool } from "./service-pool.ts";

export type MetastoreClients = Readonly<ReturnType<typeof metastoreClients>>;

/**
 * Creates a client for each of the metastore's RPC services.
 *
 * @param transport - normally a `GroupTransport`, which routes calls to the leader. Pass the
 *   in-process transport if the metastore runs in this process.
 */
export function metastoreClients(transport: Transport) {
  return {
    index: createClient(IndexService, transport),
    metadataQuery: createClient(MetadataQueryService, transport),
    tenants: createClient(TenantService, transport),
    compaction: createClient(CompactionService, transport),
    deletions: createClient(DataDeletionService, transport),
  };
}

/**
 * Creates a client for the query backend.
 *
 * @param transport - a {@link ServicePool}, or the in-process transport.
 */
export function queryBackendClient(transport: Transport): Client<typeof QueryBackendService> {
  return createClient(QueryBackendService, transport);
}

/**
 * Creates a client for a single segment writer.
 *
 * @param transport - either the in-process transport or the {@link ServicePool} member for the
 *   chosen writer.
 */
export function segmentWriterClient(transport: Transport): Client<typeof SegmentWriterService> {
  return createClient(SegmentWriterService, transport);
}

/** A segment writer that the distributor can route profiles to. */
export interface SegmentWriterMember {
  readonly id: string;
  readonly address: string;
  readonly client: Client<typeof SegmentWriterService>;
  /** Returns whether the writer is passing its health checks. */
  readonly isAvailable: () => boolean;
}

/** Returns the segment writers that are currently in the pool, sorted by ID. */
export function segmentWriterMembers(pool: ServicePool): SegmentWriterMember[] {
  return pool.members.map((member) => ({
    id: member.address.id,
    address: `${member.address.host}:${member.address.port}`,
    client: segmentWriterClient(member),
    isAvailable: () => member.isHealthy,
  }));
}
