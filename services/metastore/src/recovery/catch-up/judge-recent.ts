/** A block whose object was stored after the index was last known to be complete. */
export interface RecentBlock {
  readonly id: string;
  /** The blocks that it was compacted from, or undefined if it is a segment. */
  readonly sources: readonly string[] | undefined;
}

export interface IndexFacts {
  readonly isRegistered: (id: string) => boolean;
  /** Whether the block has a tombstone, which means that the index knows what became of it. */
  readonly isBuried: (id: string) => boolean;
  /** Whether a registered block's object is in the bucket. */
  readonly isStored: (id: string) => Promise<boolean>;
}

export type RecentVerdict =
  /** Compaction has moved on without this index, so only a rebuild can sort the blocks out. */
  | { readonly type: "rebuild" }
  /** The index lacks nothing but these segments. The list is usually empty. */
  | { readonly type: "register"; readonly segments: readonly string[] };

/**
 * Decides what an index needs in order to catch up with the recent blocks in the bucket.
 *
 * Even a current index does not know every block. A crash leaves the outputs of unfinished jobs
 * behind, and a rebuild leaves out the blocks that it found superseded. Registering those would
 * count their rows twice. An unknown segment is always safe to register: if its push was never
 * acknowledged, the client's retry is recognized as a copy.
 */
export async function judgeRecent(recent: readonly RecentBlock[], index: IndexFacts): Promise<RecentVerdict> {
  const { isBuried, isRegistered, isStored } = index;
  const byId = new Map(recent.map((block) => [block.id, block]));
  const isKnown = (id: string): boolean => isRegistered(id) || isBuried(id);
  // The blocks whose rows have passed into known blocks. The loop also visits what it adds.
  const merged = new Set(recent.flatMap(({ id, sources = [] }) => (isKnown(id) ? sources : [])));
  for (const id of merged) for (const source of byId.get(id)?.sources ?? []) merged.add(source);
  // A block is registered together with its source if an earlier rebuild was interrupted.
  if (recent.some(({ id, sources }) => isRegistered(id) && sources?.some(isRegistered)))
    return { type: "rebuild" };
  const segments: string[] = [];
  for (const { id, sources } of recent) {
    if (isKnown(id) || merged.has(id)) continue;
    if (sources === undefined) segments.push(id);
    if (sources === undefined || sources.some((source) => isBuried(source) || merged.has(source))) continue;
    for (const source of sources) {
      if (!isRegistered(source) || !(await isStored(source))) return { type: "rebuild" };
    }
  }
  return { type: "register", segments };
}
