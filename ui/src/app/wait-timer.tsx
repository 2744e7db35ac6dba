import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { pendingLoads } from "../api/use-query.ts";
import { every, monotonicMs } from "../browser/clock.ts";
import { useStore } from "../browser/store.ts";

const TICK_MS = 250;

/**
 * Shows how long the oldest query has been loading, from its first second on. There is no
 * percentage, because the server cannot predict how many rounds of backend requests it needs.
 */
export function WaitTimer(): VNode | null {
  const [oldest] = useStore(pendingLoads);
  const [nowMs, setNowMs] = useState(0);
  useEffect(() => oldest && every(TICK_MS, () => setNowMs(monotonicMs())), [oldest]);
  const seconds = oldest ? Math.floor((nowMs - oldest.startMs) / 1000) : 0;
  if (seconds < 1) return null;
  return (
    <p class="toast wait-timer" role="timer">
      Still loading… {seconds} s
    </p>
  );
}
