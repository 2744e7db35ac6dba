import { createClient, type Transport } from "@connectrpc/connect";
import { DomainError, InvalidArgumentError, UnavailableError } from "@hearth/errors";
import { RaftNodeService } from "@hearth/proto/raft_node";
import type { Clock } from "@hearth/runtime";
import { needs, type Routes } from "@hearth/server";
import { ANY_TERM, type ReadOutcome } from "@hearth/ui";

import { acceptForms, formOf, sendPage, wantsJson } from "../http/pages.ts";
import type { Member } from "../status/heartbeats.ts";
import { fetchGroup } from "./group-view.ts";

export interface MetastoreDeps {
  /** Returns the metastore nodes that are currently known. */
  readonly nodes: () => readonly Member[];
  /** A transport that sends calls to the current leader. */
  readonly leader: Transport;
  readonly clock: Clock;
}

/** The form fields that name a node, and the method of `RaftNodeService` that each one calls. */
const METHODS = {
  add: "addNode",
  remove: "removeNode",
  promote: "promoteToLeader",
  demote: "demoteLeader",
} as const;
const ACTIONS = Object.keys(METHODS) as (keyof typeof METHODS)[];

interface NodeAction {
  readonly type: keyof typeof METHODS;
  readonly serverId: string;
  /** The Raft term that the operator saw. The leader rejects the action if it is outdated. */
  readonly currentTerm: bigint;
}

/**
 * The timeout for a request that changes the group. It must be long enough for a membership change
 * (up to five seconds) or a leadership transfer (up to two seconds).
 */
const CHANGE_TIMEOUT_MS = 10_000;
const READ_TIMEOUT_MS = 5_000;

/** Returns the routes of `/metastore-nodes` and `/metastore-client-test`. */
export function nodeRoutes(deps: MetastoreDeps): Routes {
  return async (app) => {
    await app.register(async (scope) => {
      acceptForms(scope);
      scope.get("/metastore-nodes", needs("monitor"), async (request, reply) =>
        wantsJson(request) ? fetchGroup(deps.nodes()) : sendPage(reply, { type: "metastore-nodes" }),
      );
      scope.post("/metastore-nodes", needs("operate", describeAction), async (request, reply) => {
        const action = parseAction(formOf(request));
        if (typeof action === "string") throw new InvalidArgumentError(action);
        await applyAction(deps, action);
        // The redirect is relative, because a proxy may add a path prefix.
        return reply.redirect("metastore-nodes");
      });
      scope.get("/metastore-client-test", needs("operate"), (_, reply) =>
        sendPage(reply, { type: "metastore-client-test" }),
      );
      scope.post("/metastore-client-test", needs("operate"), () => tryRead(deps));
    });
  };
}

/** Returns the action in a submitted form, or an error message if the form is invalid. */
export function parseAction(form: URLSearchParams): NodeAction | string {
  const actions = ACTIONS.flatMap((type) => form.getAll(type).map((serverId) => ({ type, serverId })));
  const [first] = actions;
  if (first === undefined || actions.length > 1) {
    return `exactly one of ${ACTIONS.join(", ")} must be given: got=${actions.length}`;
  }
  const serverId = first.serverId.trim();
  if (serverId === "") return `${first.type} must be a server id: got an empty value`;
  const term = form.get("current-term") ?? "";
  if (!/^[0-9]{1,20}$/u.test(term) || BigInt(term) > ANY_TERM) {
    return `current-term must be the term shown on the page, a number: got=${term}`;
  }
  return { type: first.type, serverId, currentTerm: BigInt(term) };
}

function describeAction(form: URLSearchParams): string {
  const action = parseAction(form);
  return typeof action === "string" ? "" : `${action.type} ${action.serverId}`;
}

/** Sends an action to the current leader. It is carried out even if the browser disconnects. */
async function applyAction({ nodes }: MetastoreDeps, { type, ...request }: NodeAction): Promise<void> {
  const { leader } = await fetchGroup(nodes());
  const target = nodes().find(({ address }) => address === leader?.address);
  if (!target) throw new UnavailableError("the metastore has no leader at the moment; retry");
  await createClient(RaftNodeService, target.transport)[METHODS[type]](request, {
    timeoutMs: CHANGE_TIMEOUT_MS,
  });
}

async function tryRead({ leader, clock }: MetastoreDeps): Promise<ReadOutcome> {
  const client = createClient(RaftNodeService, leader);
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
