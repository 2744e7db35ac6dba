/** Describes the metastore's Raft group, and decides which changes to offer. */
import { type GroupView, NO_SUFFRAGE } from "./page-data.ts";

/** A node that responded, or only the ID of a member that did not. */
export type NodeRow = Partial<GroupView["nodes"][number]> & { readonly serverId: string };

/** The form fields of `POST /metastore-nodes` that name a node, with their buttons' labels. */
export const CHANGES = { add: "Add", promote: "Make leader", demote: "Step down", remove: "Remove" };
export type Change = keyof typeof CHANGES;

export function factsOf({ leader, term, nodes, missing }: GroupView): string[] {
  return [
    leader ? `Leader ${leader.serverId}` : "No leader",
    ...(term === undefined ? [] : [`term ${term}`]),
    `${nodes.length} of ${nodes.length + missing.length} nodes responded`,
  ];
}

export function warningsOf({ leader, term, nodes, missing }: GroupView): string[] {
  const terms = nodes.map((node) => `${node.serverId} ${node.term}`).join(", ");
  const warnings: string[] = [];
  if (!leader)
    warnings.push(
      "No node is the leader. Until one is elected, no blocks can be registered and the group cannot be changed.",
    );
  if (term === undefined && nodes.length > 0)
    warnings.push(
      `The nodes report different terms (${terms}). Changes made here apply whatever the current term is.`,
    );
  if (missing.length > 0) warnings.push(`Members that did not respond: ${missing.join(", ")}.`);
  return warnings;
}

export function changesFor({ serverId, suffrage }: NodeRow, { leader, nodes }: GroupView): Change[] {
  if (suffrage === NO_SUFFRAGE) return ["add"];
  if (serverId !== leader?.serverId) return suffrage === "Voter" ? ["promote", "remove"] : ["remove"];
  return nodes.some((node) => node.suffrage === "Voter" && node.serverId !== serverId) ? ["demote"] : [];
}

export function membershipOf({ suffrage }: NodeRow): string | undefined {
  if (suffrage === NO_SUFFRAGE) return "not a member";
  return suffrage === "Nonvoter" ? "learner" : suffrage?.toLowerCase();
}
