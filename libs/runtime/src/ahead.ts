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
  let isOver = false;
  try {
    for (;;) {
      while (!isOver && pending.length < concurrency) {
        const next = await items.next();
        if (next.done === true) isOver = true;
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
 * Prefetches up to `capacity` items from `source`, so that a slow source stays busy while the
 * consumer works. (In contrast, {@link mapAhead} pulls items only when its consumer asks for a
 * result.) If the source fails, the generator yields the buffered items and then throws the error.
 */
export async function* bufferAhead<T>(
  source: AsyncIterable<T>,
  capacity: number,
): AsyncGenerator<T, void, undefined> {
  const waiting: T[] = [];
  const steps = new Steps();
  const fill = async (): Promise<void> => {
    for await (const item of source) {
      waiting.push(item);
      steps.next();
      while (waiting.length >= capacity && !steps.haveEnded) await steps.wait();
      if (steps.haveEnded) return;
    }
  };
  let isOver = false;
  const filling = handled(
    fill().finally(() => {
      isOver = true;
      steps.next();
    }),
  );
  try {
    for (;;) {
      for (const item of waiting.splice(0)) {
        steps.next();
        yield item;
      }
      if (waiting.length > 0) continue;
      if (isOver) return await filling;
      await steps.wait();
    }
  } finally {
    steps.end();
    await Promise.allSettled([filling]);
  }
}

/**
 * A condition variable that the producer and the consumer in `bufferAhead` use to wake each other.
 */
class Steps {
  #step = Promise.withResolvers<void>();
  /** Set once the consumer has stopped. */
  haveEnded = false;

  next(): void {
    this.#step.resolve();
    this.#step = Promise.withResolvers<void>();
  }

  end(): void {
    this.haveEnded = true;
    this.next();
  }

  wait(): Promise<void> {
    return this.#step.promise;
  }
}

/**
 * Marks `promise` as handled and returns it. This keeps Node from reporting an unhandled rejection
 * if the promise rejects before we await it.
 */
function handled<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => {});
  return promise;
}
