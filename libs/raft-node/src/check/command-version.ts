/** The range of command versions that this build can write and apply. */
export interface CommandVersions {
  /** The oldest command version that this build can write and apply. */
  readonly oldest: number;
  /** The newest command version that this build can write and apply. */
  readonly newest: number;
}

/**
 * Chooses the command version that the leader writes. This is the newest version that all members
 * can apply, but never lower than `oldest`. A member that does not even support `oldest` will halt
 * at the first command that it cannot apply.
 *
 * @param others - the newest version supported by each of the other members, including learners. An
 *   entry is undefined if that member's version is unknown.
 */
export function commandVersion(
  { oldest, newest }: CommandVersions,
  others: readonly (number | undefined)[],
): number {
  const common = Math.min(newest, ...others.map((version) => version ?? oldest));
  return Math.max(oldest, common);
}
