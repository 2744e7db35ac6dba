import { useLayoutEffect, useState } from "preact/hooks";

import { every, monotonicMs, nowMs } from "../browser/clock.ts";
import { Store, useStore } from "../browser/store.ts";
import { QueryCache } from "./query-cache.ts";

export interface Query<T> {
  /** The latest result. While a new key is loading, this is still the previous key's result. */
  readonly data: T | undefined;
  readonly error: Error | undefined;
  readonly isLoading: boolean;
  readonly retry: () => void;
}

export interface QueryOptions {
  /** Repeats the query in the background at this interval. Such queries are not cached. */
  readonly refreshMs?: number | undefined;
  /** Keeps the query out of {@link pendingLoads}, because the page is usable without it. */
  readonly isBackground?: boolean;
}

interface Outcome<T> {
  readonly id?: string;
  readonly data?: T;
  readonly error?: Error;
}

/** The queries that the user is waiting for, oldest first. */
export const pendingLoads = new Store<readonly { readonly startMs: number }[]>([]);

const cache = new QueryCache();
const generation = new Store(0);

/** Discards all cached results and repeats the queries on the screen. */
export function invalidateQueries(): void {
  generation.set(generation.value + 1);
}

/**
 * Loads data whenever `key` changes. The previous request is aborted, and its result is ignored.
 *
 * @param key - a name that is unique to the query, followed by every value that `load` depends on.
 *   The values must be serializable as JSON. Pass undefined to load nothing.
 */
export function useQuery<T>(
  key: readonly [name: string, ...inputs: unknown[]] | undefined,
  load: (signal: AbortSignal) => Promise<T>,
  { refreshMs, isBackground }: QueryOptions = {},
): Query<T> {
  const [attempt, setAttempt] = useState(0);
  const [outcome, setOutcome] = useState<Outcome<T>>({});
  const id = JSON.stringify([useStore(generation), attempt, key]);

  useLayoutEffect(() => {
    if (!key) return setOutcome({});
    const cached = cache.get(id, nowMs());
    if (cached !== undefined) return setOutcome({ id, data: cached as T });
    return startLoading(load, refreshMs, (result) => {
      if (refreshMs === undefined && !result.error) cache.set(id, result.data, nowMs());
      setOutcome({ id, ...result });
    });
  }, [id, refreshMs]);

  const isLoading = key !== undefined && outcome.id !== id;
  useLayoutEffect(() => (isLoading && !isBackground ? addPendingLoad() : undefined), [id, isLoading]);

  return {
    data: key && outcome.data,
    error: outcome.id === id ? outcome.error : undefined,
    isLoading,
    retry: () => setAttempt(attempt + 1),
  };
}

/** Lists a load as pending, until the returned function is called. */
function addPendingLoad(): () => void {
  const load = { startMs: monotonicMs() };
  pendingLoads.set([...pendingLoads.value, load]);
  return () => pendingLoads.set(pendingLoads.value.filter((other) => other !== load));
}

/** Runs `load` once or repeatedly, until the returned function is called. Runs never overlap. */
function startLoading<T>(
  load: (signal: AbortSignal) => Promise<T>,
  refreshMs: number | undefined,
  report: (outcome: Outcome<T>) => void,
): () => void {
  const controller = new AbortController();
  let isRunning = false;
  const run = async (): Promise<void> => {
    if (isRunning) return;
    isRunning = true;
    const outcome = await load(controller.signal).then(
      (data) => ({ data }),
      (error: unknown) => ({ error: error instanceof Error ? error : new Error(String(error)) }),
    );
    isRunning = false;
    if (!controller.signal.aborted) report(outcome);
  };
  void run();
  const stopRefreshing = refreshMs === undefined ? undefined : every(refreshMs, () => void run());
  return () => {
    controller.abort();
    stopRefreshing?.();
  };
}
