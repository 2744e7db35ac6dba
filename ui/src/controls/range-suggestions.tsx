import { fixedRange, rangeProblem } from "@hearth/reports/text/time-range";
import { formatTime } from "@hearth/reports/text/times";
import type { VNode } from "preact";

import { useConfig } from "../api/config.ts";
import { useProfileStats } from "../api/profile-stats.ts";
import { setTimeRange, useNow, useRangeText, useTimeRange } from "../time/use-time-range.ts";

const LAST_DAY = { from: "now-24h", to: "now" };

/** Offers other time ranges when the current one has no profiles. */
export function RangeSuggestions(): VNode {
  const { from } = useRangeText();
  const { fromMs, toMs } = useTimeRange();
  const nowMs = useNow();
  const limits = useConfig();
  const newestMs = useProfileStats()?.newestMs ?? 0;
  const endMs = newestMs + Math.round((toMs - fromMs) / 10);
  const newest = fixedRange({ fromMs: endMs - (toMs - fromMs), toMs: endMs });
  const missesNewest = newestMs < fromMs || newestMs >= toMs;
  return (
    <>
      {from !== LAST_DAY.from && !rangeProblem(LAST_DAY, nowMs, limits) && (
        <button class="button" onClick={() => setTimeRange(LAST_DAY)}>
          Show the last 24 hours
        </button>
      )}
      {missesNewest && !rangeProblem(newest, nowMs, limits) && (
        <button class="button" onClick={() => setTimeRange(newest)}>
          Go to the newest profile ({formatTime(newestMs, nowMs)})
        </button>
      )}
    </>
  );
}
