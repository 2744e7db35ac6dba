import type { CallPair, CallPairTotal, LineCost, ProfileAnalysis } from "@hearth/analysis";

import {
  callPair,
  code,
  location,
  paragraph,
  table,
  text,
  value,
  type Block,
  type Report,
  type Text,
} from "./report.ts";
import { NoDataError, quote, estimateCaveat } from "./sources/errors.ts";
import type { Source } from "./sources/source.ts";
import { withoutIdleRows } from "./text/idle.ts";
import { formatShare } from "./text/numbers.ts";

/** The idle time is summed from the listed calls, so even a short list reads this many rows. */
const MIN_READ_ROWS = 500;

export interface TopOptions {
  /**
   * The list ranks call pairs (a function of the user's own code and its callee), libraries, or
   * functions by self value or by total.
   */
  readonly list: "calls" | "libraries" | "self" | "total";
  readonly search?: string | undefined;
  readonly limit: number;
  /** Whether idle frames, where threads wait for work, are listed. */
  readonly idle?: boolean | undefined;
  /** Whether to look up the source line of each call. On a server, that takes a query for each. */
  readonly showsLines?: boolean;
}

export type Position = Pick<LineCost, "file" | "line">;

/**
 * Ranks the code of a source.
 *
 * @throws {NoDataError} if no function matches the search.
 */
export async function reportTop(source: Source, options: TopOptions): Promise<Report> {
  const { list, search = "", limit, showsLines } = options;
  const { analysis, notes } = await analyzeForLists(source, options);
  const { total, matched, functionCount, callCount } = analysis;
  const [noun, count] =
    list === "libraries" ? ["library", analysis.libraryCount] : ["function", functionCount];
  if (count === 0)
    throw new NoDataError(
      `no ${noun} of ${quote(source.name)} matches ${quote(search)}${estimateCaveat(analysis.estimate)}`,
    );
  const blocks: Block[] = [paragraph(source.caption), ...notes];
  if (list === "libraries") {
    const libraries = analysis.libraries.slice(0, limit);
    blocks.push(libraryTable(source, { ...analysis, libraries }));
    const data = { ...source.jsonFields, libraries, libraryCount: count };
    return { blocks, link: source.link({ find: search, list }), data };
  }
  if (search !== "")
    blocks.push(
      paragraph(
        text`Stacks with ${value(search)}: ${source.format(matched)} (${formatShare(matched / total)})`,
      ),
    );
  const link = source.link({ find: search, list: list === "calls" ? "" : "all" });
  // A function deep inside a library is in no call pair.
  if (list === "calls" && callCount > 0) {
    const top = analysis.calls.slice(0, limit);
    const calls = showsLines ? await withPositions(source, top) : top;
    blocks.push(callTable(source, { calls, total, callCount }));
    return {
      blocks,
      link,
      suggestedFunction: calls[0]!.caller || calls[0]!.callee,
      data: { ...source.jsonFields, calls, callCount },
    };
  }
  const key = list === "total" ? "total" : "self";
  const functions = analysis.functions
    .toSorted((a, b) => b[key] - a[key] || b.total - a.total)
    .slice(0, limit);
  const amounts = (amount: number): Text[] => [formatShare(amount / total), source.format(amount)];
  const rows = functions.map((each) => ({
    cells: [...amounts(each.self), ...amounts(each.total), code(each.name)],
    share: each[key] / total,
  }));
  blocks.push(table("function", [">Self", ">", ">Total", ">", "Function"], rows, functionCount));
  return {
    blocks,
    link,
    suggestedFunction: functions[0]!.name,
    data: { ...source.jsonFields, functions, functionCount },
  };
}

/** Reads at least `limit` rows of each list, with a note if idle frames were set aside. */
export async function analyzeForLists(
  source: Source,
  { search = "", limit, idle }: Pick<TopOptions, "search" | "limit" | "idle">,
): Promise<{ analysis: ProfileAnalysis; notes: Block[] }> {
  const all = await source.analyze({ maxRows: MIN_READ_ROWS + 2 * limit, search });
  if (idle || search !== "") return { analysis: all, notes: [] };
  const { analysis, note } = withoutIdleRows(all);
  return { analysis, notes: note === "" ? [] : [paragraph(note, "quiet")] };
}

export function callTable(
  source: Source,
  list: { calls: readonly (CallPairTotal & Partial<Position>)[]; total: number; callCount: number },
): Block {
  const { calls, total, callCount } = list;
  const rows = calls.map(({ file = "", line = 0, ...call }) => ({
    cells: [
      formatShare(call.value / total),
      source.format(call.value),
      callPair(call),
      location({ file, line }),
    ],
    share: call.value / total,
  }));
  return table(
    "call",
    [">Share", `>${source.type.name}`, "Your code → what it calls", "Line"],
    rows,
    callCount,
  );
}

/** Adds to each call pair the line that makes most of its calls. It takes one query per caller. */
export async function withPositions<Call extends Pick<CallPair, "caller" | "callee">>(
  source: Source,
  calls: readonly Call[],
): Promise<(Call & Position)[]> {
  const linesByCaller = new Map<string, readonly LineCost[]>();
  for (const { caller } of calls) {
    if (caller !== "" && !linesByCaller.has(caller))
      linesByCaller.set(caller, (await source.lines(caller)).versions[0]?.lines ?? []);
  }
  return calls.map((call) => {
    const costOf = ({ self, callees }: LineCost): number =>
      call.callee === "" ? self : (callees.find(({ name }) => name === call.callee)?.total ?? 0);
    const [best] = (linesByCaller.get(call.caller) ?? []).toSorted(
      (a, b) => costOf(b) - costOf(a) || b.total - a.total,
    );
    return { ...call, file: best?.file ?? "", line: best?.line ?? 0 };
  });
}

function libraryTable(source: Source, { libraries, libraryCount, total }: ProfileAnalysis): Block {
  const rows = libraries.map((each) => ({
    cells: [formatShare(each.value / total), source.format(each.value), value(each.name)],
    share: each.value / total,
  }));
  return table("row", [">Share", `>${source.type.name}`, "Library"], rows, libraryCount);
}
