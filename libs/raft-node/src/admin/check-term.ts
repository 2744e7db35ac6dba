/**
 * A wildcard that matches any term. It is meant for tools that contact several nodes, which may not
 * all be in the same term.
 */
export const ANY_TERM: bigint = 2n ** 64n - 1n;

/**
 * Checks that the caller's view of the group is up to date. Returns an error message if the
 * caller's term differs from the node's, and undefined otherwise.
 *
 * @param currentTerm - the term that the caller last saw, or {@link ANY_TERM} to skip the check.
 */
export function termProblem(currentTerm: bigint, nodeTerm: number): string | undefined {
  if (currentTerm === ANY_TERM || currentTerm === BigInt(nodeTerm)) return undefined;
  return `the term has changed, check the group's state and retry: current_term=${currentTerm} node_term=${nodeTerm}`;
}
