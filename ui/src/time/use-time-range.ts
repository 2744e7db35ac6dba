import { defaultFrom, resolveRange, type RangeText, type TimeRange } from "@hearth/reports/text/time-range";

import { currentAddress, setParams, useAddress } from "../address/router.ts";
import { useConfig } from "../api/config.ts";
import { useProfileStats } from "../api/profile-stats.ts";
import { invalidateQueries } from "../api/use-query.ts";
import { nowMs } from "../browser/clock.ts";
import { Store, useStore } from "../browser/store.ts";

/** When the user switches views, `frozenNowMs` is reset to the present if it is older than this. */
const MAX_NOW_AGE_MS = 60_000;

/**
 * The time that `now` stands for in time ranges. It does not advance while the user explores a
 * view, so that all panes show the same profiles and numbers do not change with every click.
 */
const frozenNowMs = new Store(nowMs());

/** A service that began to send profiles later than its tenant. See `useFittedRange`. */
export const youngService = new Store({ tenant: "", name: "", firstMs: 0 });

export function useNow(): number {
  return useStore(frozenNowMs);
}

export function advanceNow(): void {
  frozenNowMs.set(nowMs());
}

/** Moves `now` to the present, and loads everything on the screen again. */
export function refresh(): void {
  advanceNow();
  invalidateQueries();
}

export function advanceNowBetweenViews(): void {
  let { view } = currentAddress.value;
  currentAddress.subscribe(() => {
    const previous = view;
    view = currentAddress.value.view;
    if (view === previous) return;
    // The Server view is live, so it shows profiles that are newer than `now` and any cached result.
    if (previous === "status") refresh();
    else if (nowMs() - frozenNowMs.value > MAX_NOW_AGE_MS) advanceNow();
  });
}

/**
 * Returns the `from` and `to` parameters, with defaults filled in. If the user has chosen neither,
 * the range begins no earlier than the profiles of the page's service, or else of the tenant.
 */
export function useRangeText(): RangeText {
  const { get } = useAddress();
  const config = useConfig();
  const { tenant, name, firstMs } = useStore(youngService);
  const isYoung = tenant === config.tenant && name === get("service");
  const oldestMs = Math.max(useProfileStats()?.oldestMs ?? 0, isYoung ? firstMs : 0);
  const from = defaultFrom(get("to", "now") === "now" ? oldestMs : 0, useNow(), config);
  return { from: get("from", from), to: get("to", "now") };
}

/** Returns the page's time range. Views that use the range are shown only if it is valid. */
export function useTimeRange(): TimeRange {
  return resolveRange(useRangeText(), useNow());
}

/** Sets the page's time range, and clears `window`, the part of it that the user has selected. */
export function setTimeRange({ from, to }: RangeText): void {
  if (to === "now") advanceNow();
  setParams({ from, to: to === "now" ? "" : to, window: "", baseline: "" });
}
