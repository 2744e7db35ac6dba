/**
 * Processes items in order, running at most `concurrency` at a time. That many loops each
 * finish one item and then pick up the next, so items that are still waiting add no overhead.
 *
 * @returns the results, in the same order as the items.
 * @throws the first error that occurs. No further items are started after a failure.
 */
export async function mapConcurrently<T, R>(
  items: readonly T[],
  concurrency: number,
  run: (item: T) => Promise<R>,
): Promise<R[]> {
  const results = Array.from<R>({ length: items.length });
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < items.length) {
      const index = next++;
      try {
        results[index] = await run(items[index]!);
      } catch (error) {
        next = items.length;
        throw error;
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(concurrency, items.length) }, work));
  return results;
}
