import { createClient } from "@connectrpc/connect";
import { GroupTransport } from "@hearth/rpc/clients";
import { RaftNodeService } from "@hearth/proto/raft_node";
import type { Routes } from "@hearth/server";

import type { ProcessContext } from "../../standalone/src/process-context.ts";
import type { MetastoreNodes, MetastoreTarget } from "./metastore-nodes/fetch-nodes.ts";
import { registerNodesRoutes } from "./metastore-nodes/nodes-routes.ts";

/**
 * Returns the routes for the metastore node pages. If this process runs a metastore, the metastore
 * must be started before this function is called.
 */
export async function metastoreNodesRoutes(context: ProcessContext): Promise<Routes> {
  const deps = { nodes: await findNodes(context), clock: context.clock };
  return (app) => registerNodesRoutes(app, deps);
}

/**
 * Determines which nodes to show. If this process runs a metastore, we use the local node and its
 * peers. Otherwise we use the nodes that `-metastore.address` resolves to.
 */
async function findNodes(context: ProcessContext): Promise<MetastoreNodes> {
  if (context.runs("metastore") && !context.metastoreGroup) {
    const group = context.inProcess();
    const own = { address: "in this process", client: createClient(RaftNodeService, group) };
    return { targets: () => [own], group };
  }
  const nodes = context.metastoreGroup ?? (await context.openPool(context.settings.addresses.metastore));
  const targets = (): MetastoreTarget[] =>
    nodes.members.map((member) => ({
      address: member.address.id,
      client: createClient(RaftNodeService, member),
    }));
  return { targets, group: new GroupTransport(nodes, context) };
}
