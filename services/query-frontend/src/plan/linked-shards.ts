import type { Stepwise } from "@hearth/runtime";

/**
 * Groups together shards that hold data for the same service. The grouping is transitive, so two
 * shards are also linked if each shares a service with a third shard.
 *
 * @param shards - one list of blocks per shard.
 * @returns the groups of linked shards, preserving the input order.
 */
export function* linkedShards<B extends { readonly services: readonly string[] }>(
  shards: readonly B[][],
): Stepwise<B[][][]> {
  if (shards.length < 2) return shards.map((shard) => [shard]);
  // A disjoint-set forest over the indexes of the shards.
  const parents = shards.map((_, index) => index);
  const rootOf = (index: number): number => {
    let at = index;
    while (parents[at] !== at) at = parents[at] = parents[parents[at]!]!;
    return at;
  };
  const firstShards = new Map<string, number>();
  for (const [index, blocks] of shards.entries()) {
    for (const { services } of blocks) {
      for (const service of services) {
        const first = firstShards.get(service);
        if (first === undefined) firstShards.set(service, index);
        else parents[rootOf(index)] = rootOf(first);
      }
      yield;
    }
  }
  return [...Map.groupBy(shards, (_, index) => rootOf(index)).values()];
}
