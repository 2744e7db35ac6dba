import { createClient, type Transport } from "@connectrpc/connect";
import { RaftNodeService } from "@hearth/proto/raft_node";
import type { Clock } from "@hearth/runtime";
import type { Routes } from "@hearth/server";

import { compactionRoutes } from "./compaction-page/compaction-routes.ts";
import { registerNodesRoutes } from "./metastore-nodes/nodes-routes.ts";

export interface MetastorePagesDeps {
  /** Returns the metastore nodes that are currently known. */
  readonly nodes: () => readonly { readonly address: string; readonly transport: Transport }[];
  /** A transport that sends calls to the current leader. */
  readonly leader: Transport;
  readonly clock: Clock;
}

/** Returns the routes of the operator pages for metastore nodes, compaction and retention. */
export function metastorePages({ nodes, leader, clock }: MetastorePagesDeps): readonly Routes[] {
  const targets = () =>
    nodes().map(({ address, transport }) => ({ address, client: createClient(RaftNodeService, transport) }));
  return [
    (app) => registerNodesRoutes(app, { nodes: { targets, group: leader }, clock }),
    compactionRoutes(leader),
  ];
}
