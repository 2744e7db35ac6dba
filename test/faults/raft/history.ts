/**
 * Checks that a history of client operations is linearizable. In other words, the group must be
 * indistinguishable from a single metastore that never fails.
 *
 * The check is simple because a tenant's set of blocks only grows. We can therefore order the reads
 * by how many blocks they returned, and verify that this order is consistent with real time. All
 * timestamps come from the same clock.
 */

export interface Registration {
  readonly block: string;
  readonly startMs: number;
  /**
   * When the registration was acknowledged, or undefined if it failed. A failed registration may
   * still take effect at any later time.
   */
  readonly endMs: number | undefined;
}

export interface Read {
  readonly startMs: number;
  readonly endMs: number;
  readonly blocks: readonly string[];
}

export interface History {
  readonly registrations: readonly Registration[];
  /** Successful reads. */
  readonly reads: readonly Read[];
}

/** Checks a history for linearizability, and returns a description of each violation. */
export function checkHistory({ registrations, reads }: History): string[] {
  const known = new Map(registrations.map((registration) => [registration.block, registration]));
  const violations = reads.flatMap((read) => [
    ...checkContent(read, known),
    ...checkPresence(read, registrations, known),
  ]);
  return [...violations, ...checkOrder(reads)];
}

/**
 * Checks that all nodes return the same blocks, including every acknowledged block. Call this after
 * all faults and clients have stopped.
 *
 * @param seen - the blocks returned by each node.
 */
export function checkFinalState(
  registrations: readonly Registration[],
  seen: ReadonlyMap<string, readonly string[]>,
): string[] {
  const known = new Map(registrations.map((registration) => [registration.block, registration]));
  const everywhere = [...seen];
  const violations = everywhere.flatMap(([node, blocks]) => {
    const read = { startMs: Infinity, endMs: Infinity, blocks };
    return [...checkContent(read, known), ...checkPresence(read, registrations, known)].map(
      (violation) => `node=${node}: ${violation}`,
    );
  });
  const [first, ...others] = everywhere.map(([, blocks]) => blocks.toSorted().join());
  const differ = others.some((blocks) => blocks !== first);
  return differ ? [...violations, "the nodes return different blocks"] : violations;
}

/**
 * Reports blocks that a read should not have returned: duplicates, blocks that no client
 * registered, and blocks whose registration began only after the read ended.
 */
function checkContent({ blocks, endMs }: Read, known: ReadonlyMap<string, Registration>): string[] {
  const seen = new Set<string>();
  const twice = blocks.filter((block) => seen.size === seen.add(block).size);
  const foreign = blocks.filter((block) => !known.has(block));
  const early = blocks.filter((block) => (known.get(block)?.startMs ?? 0) > endMs);
  return [
    ...twice.map((block) => `a read returned a block twice: block=${block}`),
    ...foreign.map((block) => `a read returned an unknown block: block=${block}`),
    ...early.map((block) => `a read returned a block that was registered later: block=${block}`),
  ];
}

/**
 * Reports blocks that are missing from a read. A read must include every block that was
 * acknowledged before the read started. In addition, if it includes a block B, it must include
 * every block that was acknowledged before B's registration started.
 */
function checkPresence(
  { startMs, blocks }: Read,
  registrations: readonly Registration[],
  known: ReadonlyMap<string, Registration>,
): string[] {
  const present = new Set(blocks);
  const latestStartMs = blocks.reduce((latest, block) => {
    return Math.max(latest, known.get(block)?.startMs ?? 0);
  }, 0);
  return registrations.flatMap(({ block, endMs = Infinity }) => {
    if (present.has(block)) return [];
    if (endMs < startMs) return [`a read lacks a block that was acknowledged before it: block=${block}`];
    if (endMs < latestStartMs) return [`a read lacks a block, but includes a later one: block=${block}`];
    return [];
  });
}

/**
 * Reports reads that contradict each other. Blocks are never removed, so for any two reads, one
 * result must include the other. If the reads did not overlap in time, the later read must return
 * every block that the earlier read did.
 */
function checkOrder(reads: readonly Read[]): string[] {
  const bySize = reads
    .map((read) => ({ ...read, set: new Set(read.blocks) }))
    .toSorted((a, b) => a.set.size - b.set.size || a.startMs - b.startMs);
  const violations: string[] = [];
  /** The latest start time among the reads that returned fewer blocks than the current read. */
  let latestStartMs = -Infinity;
  /** The latest start time among all the reads visited so far. */
  let reachedMs = -Infinity;
  for (const [index, read] of bySize.entries()) {
    const before = bySize[index - 1];
    if (before && before.set.size < read.set.size) latestStartMs = reachedMs;
    reachedMs = Math.max(reachedMs, read.startMs);
    if (before && before.blocks.some((block) => !read.set.has(block))) {
      violations.push(`reads at ${before.endMs} and ${read.endMs} ms contradict each other`);
    }
    if (read.endMs < latestStartMs) {
      violations.push(
        `a read at ${read.endMs} ms returned more than a later one that started at ${latestStartMs} ms`,
      );
    }
  }
  return violations;
}
