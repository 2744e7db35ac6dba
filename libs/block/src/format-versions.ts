/** The versions of the block format. `docs/block-format.md` lists their differences. */

/** The newest version. This build reads it and all earlier ones. */
export const NEWEST_FORMAT_VERSION = 3;
/** The version that a process writes until it has learned that all readers know a newer one. */
export const SAFE_FORMAT_VERSION = 2;
/** The first version with logs, and with datasets that leave it to readers to name addresses. */
export const LOG_FORMAT_VERSION = 3;
