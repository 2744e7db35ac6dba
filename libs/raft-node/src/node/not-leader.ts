import { NotLeaderError } from "@hearth/errors";
import { nameOf, type NodeId } from "@hearth/raft";

/**
 * Creates the error for a request that only the leader can handle.
 *
 * @param leader - the current leader, or undefined if it is not known.
 */
export function notLeader(leader: NodeId | undefined): NotLeaderError {
  if (leader === undefined) return new NotLeaderError("the metastore currently has no leader");
  const address = nameOf(leader);
  return new NotLeaderError("another node leads the metastore", {
    operatorFacts: `leader=${leader}`,
    leader: { id: leader, address },
  });
}
