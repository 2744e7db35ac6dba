import { createClient, type Client } from "@connectrpc/connect";
import { assertNever, Code, DomainError, UnavailableError } from "@hearth/errors";
import { RaftNodeService } from "@hearth/proto/raft_node";
import type { Clock } from "@hearth/runtime";
import { needs } from "@hearth/server";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { fetchNodes, type MetastoreNodes } from "./fetch-nodes.ts";
import { renderClientTestPage, type ReadOutcome } from "./client-test-page.ts";
import { groupView, type GroupView } from "./group-view.ts";
import { parseAction, type NodeAction } from "./node-action.ts";
import { renderNodesPage } from "./nodes-page.ts";
import {
  acceptForms,
  formOf,
  mayOperate,
  reject,
  sendJson,
  sendPage,
  wantsJson,
} from "../html/page-responses.ts";

export interface NodesRoutesDeps {
  readonly nodes: MetastoreNodes;
  readonly clock: Clock;
}

/**
 * The timeout for a request that changes the group. It must be long enough for a membership change
 * (up to five seconds) or a leadership transfer (up to two seconds).
 */
const CHANGE_TIMEOUT_MS = 10_000;
const READ_TIMEOUT_MS = 5_000;

/**
 * Registers the operator pages for the metastore nodes. Links and redirects are relative, because a
 * proxy may add a path prefix.
 */
export async function registerNodesRoutes(app: FastifyInstance, deps: NodesRoutesDeps): Promise<void> {
  await app.register(async (scope) => {
    acceptForms(scope);
    scope.get("/metastore-nodes", needs("monitor"), async (request, reply) => {
      const view = await fetchGroup(deps);
      return wantsJson(request)
        ? sendJson(reply, view)
        : sendPage(reply, renderNodesPage(view, { hasForms: mayOperate(request) }));
    });
    scope.post("/metastore-nodes", needs("operate", describeAction), (request, reply) =>
      handleAction(deps, request, reply),
    );
    scope.get("/metastore-client-test", needs("operate"), (_, reply) =>
      sendPage(reply, renderClientTestPage(undefined)),
    );
    scope.post("/metastore-client-test", needs("operate"), async (request, reply) => {
      const outcome = await tryRead(deps);
      if (wantsJson(request)) return sendJson(reply, outcome);
      return sendPage(reply, renderClientTestPage(outcome));
    });
  });
}

async function handleAction(
  deps: NodesRoutesDeps,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const back = "metastore-nodes";
  const action = parseAction(formOf(request));
  if (typeof action === "string")
    return reject(request, reply, { code: Code.InvalidArgument, reason: action, back });
  try {
    await applyAction(deps, action);
  } catch (error) {
    if (!(error instanceof DomainError)) throw error;
    return reject(request, reply, { code: error.code, reason: error.message, back });
  }
  return reply.redirect(back);
}

function describeAction(form: URLSearchParams): string {
  const action = parseAction(form);
  return typeof action === "string" ? "" : `${action.type} ${action.serverId}`;
}

async function fetchGroup({ nodes }: NodesRoutesDeps): Promise<GroupView> {
  return groupView(await fetchNodes(nodes.targets()));
}

/**
 * Sends the operator's action to the current leader. The action is carried out even if the browser
 * disconnects.
 */
async function applyAction(deps: NodesRoutesDeps, action: NodeAction): Promise<void> {
  const { leader } = await fetchGroup(deps);
  const target = deps.nodes.targets().find(({ address }) => address === leader?.address);
  if (!target) throw new UnavailableError("the metastore has no leader at the moment; retry");
  await call(target.client, action);
}

function call(client: Client<typeof RaftNodeService>, { type, ...request }: NodeAction): Promise<unknown> {
  const options = { timeoutMs: CHANGE_TIMEOUT_MS };
  switch (type) {
    case "add":
      return client.addNode(request, options);
    case "remove":
      return client.removeNode(request, options);
    case "promote":
      return client.promoteToLeader(request, options);
    case "demote":
      return client.demoteLeader(request, options);
    default:
      return assertNever(type);
  }
}

async function tryRead({ nodes, clock }: NodesRoutesDeps): Promise<ReadOutcome> {
  const client = createClient(RaftNodeService, nodes.group);
  const startMs = clock.monotonicMs();
  const elapsedMs = (): number => clock.monotonicMs() - startMs;
  try {
    const { commitIndex, term } = await client.readIndex({}, { timeoutMs: READ_TIMEOUT_MS });
    return {
      type: "responded",
      commitIndex: Number(commitIndex),
      term: Number(term),
      elapsedMs: elapsedMs(),
    };
  } catch (error) {
    if (!(error instanceof DomainError)) throw error;
    return { type: "failed", reason: error.message, elapsedMs: elapsedMs() };
  }
}
