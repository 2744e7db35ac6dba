import { isIdleFrame, type ProfileAnalysis } from "@hearth/analysis";

import { formatShare } from "./numbers.ts";

/** Idle frames below this share of the total stay visible. */
const MIN_IDLE_SHARE = 0.05;

/**
 * Returns the note that says how much of a profile is hidden as idle time, in which threads wait
 * for work.
 *
 * @param frames - the idle frames with their values. A name may repeat.
 * @returns "" if nothing should be hidden, because there is little idle time or nothing else.
 */
export function describeIdle(
  frames: readonly { readonly name: string; readonly value: number }[],
  total: number,
): string {
  const shareOf = (some: typeof frames): number => some.reduce((sum, { value }) => sum + value, 0) / total;
  const share = shareOf(frames);
  if (!(share >= MIN_IDLE_SHARE && share < 1 - 1e-9)) return "";
  // Node.js's helper threads do real work, such as compression, so the note must not call them
  // idle.
  const threads = shareOf(frames.filter(({ name }) => name.includes("Non JS threads")));
  const parts = [
    share > threads && `${formatShare(share - threads)} in idle frames`,
    threads > 0 && `${formatShare(threads)} on Node.js's helper threads`,
  ];
  return `Set aside, but included in totals: ${parts.filter(Boolean).join(" and ")}.`;
}

/**
 * Removes the rows of idle frames from one list, unless it has no others, and returns the note of
 * {@link describeIdle}.
 */
export function hideIdleRows<Row>(
  rows: readonly Row[],
  total: number,
  frameOf: (row: Row) => { readonly name: string; readonly value: number },
): { rows: readonly Row[]; note: string } {
  const idle = new Set(rows.filter((row) => isIdleFrame(frameOf(row).name)));
  const note = idle.size < rows.length ? describeIdle(Array.from(idle, frameOf), total) : "";
  return { rows: note ? rows.filter((row) => !idle.has(row)) : rows, note };
}

/** Removes the rows of idle frames from the lists, and returns the note of {@link describeIdle}. */
export function withoutIdleRows(analysis: ProfileAnalysis): { analysis: ProfileAnalysis; note: string } {
  const idle = analysis.calls.filter(({ caller, callee }) => caller === "" && isIdleFrame(callee));
  const note = describeIdle(
    idle.map(({ callee, value }) => ({ name: callee, value })),
    analysis.total,
  );
  if (note === "") return { analysis, note };
  const names = new Set(idle.map(({ callee }) => callee));
  const functions = analysis.functions.filter(({ name }) => !names.has(name));
  const lists = {
    functions,
    functionCount: analysis.functionCount - names.size,
    calls: analysis.calls.filter(({ caller, callee }) => caller !== "" || !names.has(callee)),
    callCount: analysis.callCount - idle.length,
    libraries: analysis.libraries.filter(({ name }) => !names.has(name)),
    libraryCount: analysis.libraryCount - names.size,
  };
  return { analysis: { ...analysis, ...lists }, note };
}
