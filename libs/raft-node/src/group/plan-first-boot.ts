/**
 * Decides whether a node with an empty disk bootstraps a new cluster or joins an existing one.
 *
 * In a new cluster, each node creates the same initial state on its own, after confirming that all
 * of its peers are new too. A node whose disk was wiped must not bootstrap, because it may have
 * cast votes and acknowledged entries that it no longer remembers.
 *
 * We tell the two cases apart by the peers' terms. A candidate persists its new term before anyone
 * votes for it. So if all peers are still in the first term, this node cannot have voted for any of
 * them.
 */

/** The term in which every log starts. Elections take place only in later terms. */
export const FIRST_TERM = 1;

export type PeerState =
  /** The peer was unreachable or sent an invalid response. */
  | { readonly type: "silent" }
  /** The peer also has an empty disk. */
  | { readonly type: "empty" }
  /**
   * The peer has created its initial state and is waiting for the other nodes. It is still in the
   * first term.
   */
  | { readonly type: "begun"; readonly clusterId: string }
  /** The peer belongs to an existing cluster. */
  | { readonly type: "member"; readonly clusterId: string };

export type FirstBootPlan =
  /** Bootstrap with a peer's `clusterId`. If it is absent, this node picks the ID's random part. */
  | { readonly type: "begin"; readonly clusterId?: string }
  | { readonly type: "join" }
  /**
   * The node cannot decide yet and should query its peers again later. `missing` lists the peers
   * that it is waiting for.
   */
  | { readonly type: "wait"; readonly missing: readonly string[] };

/**
 * Decides whether this node should bootstrap a new cluster, join an existing one, or keep waiting.
 *
 * @param peers - the state of each configured peer, excluding this node.
 * @param founder - this node's name, if the settings list it as one of the initial members.
 */
export function planFirstBoot(
  peers: ReadonlyMap<string, PeerState>,
  founder: string | undefined,
): FirstBootPlan {
  const states = [...peers];
  if (states.some(([, { type }]) => type === "member")) return { type: "join" };
  const missing = states.filter(([, { type }]) => type === "silent").map(([name]) => name);
  if (missing.length > 0 || founder === undefined) return { type: "wait", missing };
  const begun = [...peers.values()].find((state) => state.type === "begun");
  if (begun) return { type: "begin", clusterId: begun.clusterId };
  // The founder with the lowest name goes first, so that the others can copy its cluster ID.
  const earlier = [...peers.keys()].filter((name) => name < founder);
  return earlier.length > 0 ? { type: "wait", missing: earlier } : { type: "begin" };
}

/**
 * Returns whether a new node may take part in elections. The node must wait until every peer has
 * created its initial state. Otherwise, a peer that is still starting would see that an election
 * has taken place and mistake the new cluster for an established one.
 */
export function mayCampaign(peers: ReadonlyMap<string, PeerState>): boolean {
  return [...peers.values()].every(({ type }) => type === "begun" || type === "member");
}
