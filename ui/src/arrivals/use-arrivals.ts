import { useEffect, useLayoutEffect, useState } from "preact/hooks";

import { callStream } from "../api/stream.ts";
import type { Query } from "../api/use-query.ts";
import { after } from "../browser/clock.ts";
import { withUpdate, type Arrivals } from "./arrivals.ts";

const RECONNECT_MS = 2000;

/** Follows the tenant's arrivals. Hidden tabs disconnect, since browsers allow few connections. */
export function useArrivals(): Query<Arrivals> {
  const [{ data, error }, setOutcome] = useState<{ data?: Arrivals; error?: Error }>({});
  const [attempt, setAttempt] = useState(0);
  const retry = (): void => setAttempt((count) => count + 1);
  useEffect(() => {
    document.addEventListener("visibilitychange", retry);
    return () => document.removeEventListener("visibilitychange", retry);
  }, []);
  useLayoutEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    const watch = async (): Promise<void> => {
      try {
        let known: Arrivals = {};
        for await (const update of callStream<Arrivals>("hearth.v1.ArrivalsService/WatchArrivals", signal))
          setOutcome({ data: (known = withUpdate(known, update)) });
      } catch (cause) {
        if (!signal.aborted) setOutcome({ error: cause as Error });
      }
      after(RECONNECT_MS, () => signal.aborted || retry());
    };
    if (!document.hidden) void watch();
    return () => controller.abort();
  }, [attempt]);
  return { data, error, isLoading: !data && !error, retry };
}
