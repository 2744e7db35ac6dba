import { FailedPreconditionError } from "./domain-error.ts";

/** The versions of a stored format that a build can read. Both ends are included. */
export interface VersionRange {
  readonly oldest: number;
  readonly newest: number;
}

/** Returns whether a build that supports the range can read `version`. */
export function isInRange(version: number, { oldest, newest }: VersionRange): boolean {
  return version >= oldest && version <= newest;
}

/**
 * The data has a version that this build cannot read. It is not corrupt, so it must never be
 * repaired, quarantined or removed.
 */
export class UnsupportedVersionError extends FailedPreconditionError {
  /**
   * @param what - the data, such as "the snapshot".
   * @param version - undefined if the data is too old to state its version.
   */
  constructor(what: string, version: number | undefined, { oldest, newest }: VersionRange) {
    const writer = version !== undefined && version > newest ? "a newer" : "an older";
    const supported = oldest === newest ? newest : `${oldest}-${newest}`;
    super(
      `${what} was written by ${writer} version of Hearth, and this build cannot read it: ` +
        `version=${version ?? "none"} supported=${supported}. Run the version that wrote it, or start afresh ` +
        "with a new -metastore.raft.dir and a new bucket (-storage.filesystem.dir or -storage.prefix)",
    );
  }
}
