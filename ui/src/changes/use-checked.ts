import { useRef } from "preact/hooks";

import { pendingLoads, useQuery, type Query } from "../api/use-query.ts";
import { useStore } from "../browser/store.ts";

export interface FindingsQuery<T> extends Query<T> {
  /** Whether `data` still lacks the verdicts (findings) of running checks for regressions. */
  readonly isChecking: boolean;
  /** Why the missing checks could not be run. `data` is still valid. */
  readonly checkError: Error | undefined;
}

/**
 * Like `useQuery`, for findings. It first loads the stored ones, which is fast. If some regression
 * checks have not run yet, it has the server run them once the page has loaded.
 */
export function useFindingsQuery<T extends { readonly pendingChecks: number }>(
  key: readonly [name: string, ...inputs: unknown[]] | undefined,
  load: (skipChecks: boolean, signal: AbortSignal) => Promise<T>,
): FindingsQuery<T> {
  const stored = useQuery(key, (signal) => load(true, signal));
  const isIncomplete = !stored.isLoading && (stored.data?.pendingChecks ?? 0) > 0;
  // Wait for the page's other queries, because the checks are expensive and would delay them.
  const checkedFor = useRef<T | undefined>(undefined);
  if (useStore(pendingLoads).length === 0) checkedFor.current = stored.data;
  const isWaiting = isIncomplete && checkedFor.current !== stored.data;
  const checked = useQuery(
    key && isIncomplete && !isWaiting ? [...key, "checked"] : undefined,
    async (signal) => {
      // One request runs only so many checks. Repeat it for as long as that makes progress.
      for (let pending = Infinity; ;) {
        const result = await load(false, signal);
        if (result.pendingChecks === 0 || result.pendingChecks >= pending) return result;
        pending = result.pendingChecks;
      }
    },
    { isBackground: true },
  );
  // While a new key is loading, the most complete result of the old key stays on screen.
  const latest = useRef<T | undefined>(undefined);
  if (!stored.isLoading) latest.current = (!checked.isLoading && checked.data) || stored.data;
  return {
    ...stored,
    data: latest.current,
    isChecking: isWaiting || checked.isLoading,
    checkError: checked.error,
    retry: checked.error ? checked.retry : stored.retry,
  };
}
