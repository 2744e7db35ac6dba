/** The actions that an operator can perform on a node from the metastore nodes page. */
export const ACTIONS = ["add", "remove", "promote", "demote"] as const;

export interface NodeAction {
  readonly type: (typeof ACTIONS)[number];
  readonly serverId: string;
  /**
   * The Raft term that was shown on the page when the operator submitted the form. The action is
   * rejected if the term has changed since then. Pass {@link ANY_TERM} to skip this check.
   */
  readonly currentTerm: bigint;
}

/**
 * A special `currentTerm` value that disables the term check. The page uses it when the nodes
 * disagree about the current term.
 */
export const ANY_TERM: bigint = 2n ** 64n - 1n;

/**
 * Parses a submitted form into an action.
 *
 * @returns the action, or an error message if the form is invalid.
 */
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
