import type { TimeRange } from "@hearth/wording/time-range";

/** Parses the `window` parameter. Returns the part of the window that is within `range`, if any. */
export function parseWindow(text: string, range: TimeRange): TimeRange | undefined {
  const [, from, to] = /^(\d+)-(\d+)$/u.exec(text) ?? [];
  const fromMs = Math.max(range.fromMs, Number(from) * 1000);
  const toMs = Math.min(range.toMs, Number(to) * 1000);
  return fromMs < toMs ? { fromMs, toMs } : undefined;
}

export function formatWindow(window: TimeRange | undefined): string {
  return window ? `${window.fromMs / 1000}-${window.toMs / 1000}` : "";
}
