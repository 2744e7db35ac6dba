import { FailedPreconditionError } from "@hearth/errors";

export interface FolderEntry {
  /** File name without a path. */
  readonly name: string;
  /** Whether the entry is a regular file, as opposed to a link, directory or device. */
  readonly isPlainFile: boolean;
}

/**
 * The recognized snapshot file names. The first pattern matches a node's local snapshots, and the
 * second matches backups from the bucket.
 */
const NAME_PATTERNS = [
  /^snapshot-(?<index>[0-9]{16})\.bin$/u,
  /^(?<index>[1-9][0-9]{0,15})-[1-9][0-9]{0,15}\.bin$/u,
];

/**
 * Returns the name of the snapshot with the highest index, ignoring files that are not snapshots.
 *
 * @throws {FailedPreconditionError} if there is no snapshot, if two snapshots share the highest
 *   index, or if the chosen snapshot is not a regular file.
 */
export function chooseSnapshotFile(entries: readonly FolderEntry[]): string {
  const found = entries.flatMap((entry) => {
    const index = indexIn(entry.name);
    return index === undefined ? [] : [{ ...entry, index }];
  });
  const [newest, next] = found.toSorted((a, b) => b.index - a.index);
  if (!newest) {
    throw new FailedPreconditionError(
      "no snapshot found: its file must be named snapshot-{index}.bin or {index}-{term}.bin",
    );
  }
  if (next?.index === newest.index) {
    throw new FailedPreconditionError(`two snapshots have the same index: ${newest.name} ${next.name}`);
  }
  if (!newest.isPlainFile) throw new FailedPreconditionError(`not a plain file: ${newest.name}`);
  return newest.name;
}

function indexIn(name: string): number | undefined {
  for (const pattern of NAME_PATTERNS) {
    const index = Number(pattern.exec(name)?.groups?.["index"]);
    if (Number.isSafeInteger(index)) return index;
  }
  return undefined;
}
