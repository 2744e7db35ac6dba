/**
 * Decides what a node with an empty disk does. The nodes of a new cluster start independently, all
 * with the same initial state, once every peer is known to be new as well. A node whose disk was
 * wiped must not do that: it may have voted and acknowledged entries that it no longer remembers.
 *
 * The term tells these cases apart. A candidate stores its new term before anyone votes for it. So
 * if all peers are still in the first term, nobody has ever voted.
 */

/** Term of the initial state of every log. Elections only take place in later terms. */
export const FIRST_TERM = 1;

export type PeerState =
  /** Not reached, or the response was invalid. */
  | { readonly type: "silent" }
  /** Its disk is empty, too. */
  | { readonly type: "empty" }
  /** It has created the initial state and waits for the others. It is still in the first term. */
  | { readonly type: "begun" }
  /** It belongs to an existing cluster. */
  | { readonly type: "member"; readonly clusterId: string };

export type FirstBootPlan =
  | { readonly type: "begin" }
  | { readonly type: "join" }
  /** Ask again later. `missing` names the peers that did not respond. */
  | { readonly type: "wait"; readonly missing: readonly string[] };

/**
 * @param peers - state of each peer from the settings, without this node.
 * @param isNamed - whether the settings list this node among the initial members.
 */
export function planFirstBoot(peers: ReadonlyMap<string, PeerState>, isNamed: boolean): FirstBootPlan {
  const states = [...peers];
  if (states.some(([, { type }]) => type === "member")) return { type: "join" };
  const missing = states.filter(([, { type }]) => type === "silent").map(([name]) => name);
  if (missing.length > 0 || !isNamed) return { type: "wait", missing };
  return { type: "begin" };
}

/**
 * Whether a new node may take part in elections. It must wait while a peer may still be deciding
 * whether the cluster is new.
 */
export function mayTakePart(peers: ReadonlyMap<string, PeerState>): boolean {
  return [...peers.values()].every(({ type }) => type === "begun" || type === "member");
}
