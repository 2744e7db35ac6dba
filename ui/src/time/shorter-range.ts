import type { Params } from "@hearth/wording/address";
import { formatWindow, parseWindow, type RangeText, resolveRange } from "@hearth/wording/time-range";

export interface ShownRanges {
  /** Reads a parameter of the URL. */
  readonly get: (name: string, fallback?: string) => string;
  readonly page: RangeText;
  readonly nowMs: number;
}

/**
 * Returns the parameters that cut the ranges in the URL to `lengthMs`, keeping their ends. These
 * are the window if it is too long, and otherwise the page's range and the sides of a comparison.
 *
 * @returns undefined if all ranges are short enough already.
 */
export function shorterRanges({ get, page, nowMs }: ShownRanges, lengthMs: number): Params | undefined {
  const window = parseWindow(get("window"), resolveRange(page, nowMs));
  if (window && window.toMs - window.fromMs > lengthMs) {
    const toMs = 1000 * Math.floor(window.toMs / 1000);
    return { window: formatWindow({ fromMs: toMs - lengthMs, toMs }) };
  }
  const starts = ["", "a", "b"].flatMap((side) => {
    const [from, to] = [get(`${side}from`), get(`${side}to`)];
    if (side && !from && !to) return [];
    const range = { from: from || page.from, to: to || page.to };
    const { fromMs, toMs } = resolveRange(range, nowMs);
    if (toMs - fromMs <= lengthMs) return [];
    return [[`${side}from`, range.to === "now" ? `now-${lengthText(lengthMs)}` : toMs - lengthMs] as const];
  });
  return starts.length > 0 ? Object.fromEntries(starts) : undefined;
}

/** Writes a length as the time picker's presets do. */
function lengthText(lengthMs: number): string {
  const hours = lengthMs / 3_600_000;
  if (hours > 24 && hours % 24 === 0) return `${hours / 24}d`;
  return Number.isInteger(hours) ? `${hours}h` : `${Math.ceil(60 * hours)}m`;
}
