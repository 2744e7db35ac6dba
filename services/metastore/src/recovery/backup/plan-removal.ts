import { parseMetastoreSnapshotKey } from "@hearth/object-store";

export interface StoredCopy {
  readonly key: string;
  readonly modifiedUnixMs: number;
}

/**
 * Chooses which snapshot backups to remove, keeping only the most recent ones. `retain` is the
 * number of backups to keep. Backups are ordered by upload time rather than by log index, because
 * the index restarts at 1 when a cluster is recreated under the same name.
 *
 * @param copies - the objects in the cluster's backup folder. Objects that are not backups are
 *   ignored.
 * @param justStored - the key of the backup that was just stored. This backup is always kept.
 */
export function copiesToRemove(
  copies: readonly StoredCopy[],
  { retain, justStored }: { readonly retain: number; readonly justStored: string },
): string[] {
  const storedMs = copies.find(({ key }) => key === justStored)?.modifiedUnixMs ?? Infinity;
  const storedIndex = parseMetastoreSnapshotKey(justStored)?.index ?? 0;
  const others = copies.flatMap(({ key, modifiedUnixMs }) => {
    const place = parseMetastoreSnapshotKey(key);
    if (!place || key === justStored) return [];
    // An earlier state with a later time had a wrong clock, and must not displace newer backups.
    const isMisdated = modifiedUnixMs > storedMs && place.index < storedIndex;
    return [{ key, modifiedUnixMs: isMisdated ? 0 : modifiedUnixMs, ...place }];
  });
  const newestFirst = others.toSorted(
    (a, b) => b.modifiedUnixMs - a.modifiedUnixMs || b.index - a.index || b.term - a.term,
  );
  return newestFirst.slice(Math.max(0, retain - 1)).map(({ key }) => key);
}
