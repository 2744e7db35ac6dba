/**
 * Maps items concurrently and yields the results in source order. At most `concurrency` items are
 * in progress or waiting to be consumed.
 *
 * @param work - processes one item. If it rejects, the generator yields the results for all earlier
 *   items and then throws the error.
 */
export async function* mapAhead<T, U>(
  source: AsyncIterable<T> | Iterable<T>,
  concurrency: number,
  work: (item: T) => Promise<U>,
): AsyncGenerator<U, void, undefined> {
  const items = Symbol.asyncIterator in source ? source[Symbol.asyncIterator]() : source[Symbol.iterator]();
  const pending: Promise<U>[] = [];
  let isExhausted = false;
  try {
    for (;;) {
      while (!isExhausted && pending.length < concurrency) {
        const next = await items.next();
        if (next.done === true) isExhausted = true;
        else pending.push(handled(work(next.value)));
      }
      const first = pending.shift();
      if (!first) return;
      yield await first;
    }
  } finally {
    await Promise.allSettled(pending);
    await items.return?.();
  }
}

/**
 * Like {@link mapAhead}, but yields each result as soon as it is there. One slow item then holds up
 * no others, which matters if one request in a hundred takes twenty times as long.
 */
export async function* mapUnordered<T, U>(
  source: Iterable<T>,
  concurrency: number,
  work: (item: T) => Promise<U>,
): AsyncGenerator<U, void, undefined> {
  const items = source[Symbol.iterator]();
  const pending = new Set<Promise<U>>();
  const finished: Promise<U>[] = [];
  let wake = (): void => {};
  const start = (item: T): void => {
    const result = work(item);
    const finish = (): void => {
      finished.push(result);
      wake();
    };
    pending.add(result);
    result.then(finish, finish);
  };
  try {
    for (;;) {
      for (let next; pending.size < concurrency && (next = items.next()).done !== true;) start(next.value);
      if (pending.size === 0) return;
      if (finished.length === 0) await new Promise<void>((resolve) => (wake = resolve));
      const first = finished.shift()!;
      pending.delete(first);
      yield await first;
    }
  } finally {
    await Promise.allSettled(pending);
  }
}

/**
 * Marks `promise` as handled and returns it. This keeps Node from reporting an unhandled rejection
 * if the promise rejects before we await it.
 */
export function handled<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => {});
  return promise;
}
