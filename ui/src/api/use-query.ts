import { useLayoutEffect, useMemo, useState } from "preact/hooks";

import { useAddress, wantsExact } from "../address/router.ts";
import { every, monotonicMs, nowMs } from "../browser/clock.ts";
import { Store, useStore } from "../browser/store.ts";
import { type Call, callsBySignal } from "./http.ts";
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
  readonly calls?: readonly Call[];
}

interface PendingLoad {
  /** The first element of the query's key. */
  readonly name: string;
  readonly startMs: number;
  /** The list grows while the query is loading. */
  readonly calls: readonly Call[];
}

/** The queries that the user is waiting for, oldest first. */
export const pendingLoads = new Store<readonly PendingLoad[]>([]);

/** The API requests behind each result that is on the screen. */
export const visibleCalls = new Store<readonly (readonly Call[])[]>([]);

/** A repeated query that takes longer than this must no longer pass off its last result as current. */
const MAX_REFRESH_WAIT_MS = 20_000;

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
  const id = JSON.stringify([useStore(generation), attempt, wantsExact(useAddress()), key]);
  const calls = useMemo((): Call[] => [], [id]);

  useLayoutEffect(() => {
    if (!key) return setOutcome({});
    const cached = cache.get(id, nowMs());
    if (cached !== undefined) return setOutcome({ id, ...(cached as Outcome<T>) });
    return startLoading(load, refreshMs, calls, (result) => {
      if (refreshMs === undefined && !result.error) cache.set(id, result, nowMs());
      setOutcome({ id, ...result });
    });
  }, [id, refreshMs]);

  const isLoading = key !== undefined && outcome.id !== id;
  useLayoutEffect(
    () =>
      isLoading && !isBackground
        ? addTo(pendingLoads, { name: key[0], startMs: monotonicMs(), calls })
        : undefined,
    [id, isLoading],
  );
  // The list is copied, because two components may share one cached result.
  useLayoutEffect(() => addTo(visibleCalls, [...(outcome.calls ?? [])]), [outcome]);

  return {
    data: key && outcome.data,
    error: outcome.id === id ? outcome.error : undefined,
    isLoading,
    retry: () => setAttempt(attempt + 1),
  };
}

/** Keeps an item in a list, until the returned function is called. */
function addTo<T>(list: Store<readonly T[]>, item: T): () => void {
  list.set([...list.value, item]);
  return () => list.set(list.value.filter((other) => other !== item));
}

/** Runs `load` once or repeatedly, until the returned function is called. Runs never overlap. */
export function startLoading<T>(
  load: (signal: AbortSignal) => Promise<T>,
  refreshMs: number | undefined,
  calls: Call[],
  report: (outcome: Outcome<T>) => void,
): () => void {
  const controller = new AbortController();
  callsBySignal.set(controller.signal, calls);
  let runningSinceMs: number | undefined;
  const run = async (): Promise<void> => {
    if (runningSinceMs !== undefined) {
      if (monotonicMs() - runningSinceMs > MAX_REFRESH_WAIT_MS)
        report({ error: new Error("The server is not responding.") });
      return;
    }
    runningSinceMs = monotonicMs();
    const outcome = await load(controller.signal).then(
      (data) => ({ data }),
      (error: unknown) => ({ error: error instanceof Error ? error : new Error(String(error)) }),
    );
    runningSinceMs = undefined;
    if (!controller.signal.aborted) report({ ...outcome, calls: calls.splice(0) });
  };
  void run();
  const stopRefreshing = refreshMs === undefined ? undefined : every(refreshMs, () => void run());
  return () => {
    controller.abort();
    stopRefreshing?.();
  };
}
