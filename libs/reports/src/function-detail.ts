import {
  NO_PROFILES,
  nodeTotals,
  OTHER_NAME,
  parseFunctionName,
  type FunctionTotal,
  type Graph,
  type VersionLines,
} from "@hearth/analysis";

import {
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
import { NoDataError, InvalidQueryError, quote, suggest, estimateCaveat } from "./sources/errors.ts";
import { ServerSource } from "./sources/server-source.ts";
import type { Source } from "./sources/source.ts";
import { formatShare, plural } from "./text/numbers.ts";
import { formatTime } from "./text/times.ts";
import { reportsOnlyFirstLine, shortVersion } from "./text/verdicts.ts";

export interface DetailOptions {
  /** The full name, the short one that lists show, or a part that only one function has. */
  readonly functionName: string;
  readonly sections: readonly ("lines" | "callers" | "history")[];
  readonly limit: number;
}

/** The fields of the report's data that callers use. */
interface DetailData {
  readonly function: FunctionTotal;
  /** The section "lines" adds these, the newest first. */
  readonly versions?: readonly VersionLines[];
}

type Section = Pick<Report, "blocks" | "data">;

const MAX_CANDIDATES = 2000;
const HISTORY_STEPS = 6;

/**
 * Describes one function.
 *
 * @throws {NoDataError} if no function has the name.
 * @throws {InvalidQueryError} if several have it.
 */
export async function reportFunction(source: Source, options: DetailOptions): Promise<Report<DetailData>> {
  const { found, total } = await findFunction(source, options.functionName);
  const { name } = found;
  const builders = { lines: linesOf, callers: callsOf, history: historyOf };
  const sections = await Promise.all(
    options.sections.map((each) => builders[each](source, name, options.limit)),
  );
  const amount = (part: number): string => `${source.format(part)} (${formatShare(part / total)})`;
  return {
    blocks: [
      paragraph(source.caption),
      { ...paragraph(`Total ${amount(found.total)}, self ${amount(found.self)}.`), headline: code(name) },
      ...sections.flatMap(({ blocks }) => blocks),
    ],
    link: source.link({ fn: name, tab: options.sections.includes("lines") ? "lines" : "" }),
    data: Object.assign(
      { ...source.jsonFields, function: found },
      ...sections.map(({ data }) => data),
    ) as DetailData,
  };
}

/** Says where a version's source code is, or returns undefined if its labels don't tell. */
export function describeBuild({ version, repository, gitRef, rootPath }: VersionLines): Block | undefined {
  const parts: Text[] = [
    repository && text`repository ${value(repository)}`,
    gitRef && text`commit ${value(gitRef)}`,
    rootPath && text`folder ${value(rootPath)}`,
  ].filter((part) => part !== "");
  if (parts.length === 0) return undefined;
  const list = parts.map((part, index) => [index > 0 ? ", " : "", part]);
  return paragraph(text`Source${version && text` of ${value(shortVersion(version))}`}: ${list}`, "quiet");
}

export async function findFunction(
  source: Source,
  wanted: string,
): Promise<{ found: FunctionTotal; total: number }> {
  // A name that was shortened for display has an ellipsis in the middle, so we search for the part
  // after it. But `libz.so.1!0x…` is a full name: that of a binary's unnamed frames.
  const search = wanted.endsWith("!0x…") ? wanted : wanted.slice(wanted.lastIndexOf("…") + 1) || wanted;
  const { functions: matches, total, estimate } = await source.analyze({ maxRows: MAX_CANDIDATES, search });
  const functions =
    matches.length > 0 ? matches : (await source.analyze({ maxRows: MAX_CANDIDATES })).functions;
  const fitting = [
    () => functions.filter(({ name }) => name === wanted),
    () => functions.filter(({ name }) => parseFunctionName(name).forms.includes(wanted)),
    () => matches,
  ].reduce<readonly FunctionTotal[]>((best, next) => (best.length > 0 ? best : next()), []);
  if (fitting.length === 1) return { found: fitting[0]!, total };
  const largest = (fitting.length > 0 ? fitting : functions).toSorted((a, b) => b.total - a.total);
  if (fitting.length > 1) {
    const names = largest.slice(0, 5).map(({ name }) => quote(name));
    throw new InvalidQueryError(
      `${fitting.length} functions match ${quote(wanted)}; choose one, such as ${names.join(" or ")}`,
    );
  }
  const forms = largest.map(({ name }) => parseFunctionName(name));
  const names = forms.map((each) => (/[.:]/u.test(wanted) ? each.short : each.forms.at(-1)!));
  throw new NoDataError(
    `${quote(source.name)} has no function ${quote(wanted)}${estimateCaveat(estimate)}${suggest(wanted, [...new Set(names)])}`,
  );
}

async function linesOf(source: Source, name: string, limit: number): Promise<Section> {
  const { versions, versionCount } = await source.lines(name);
  const [newest] = versions;
  const data = { versions, versionCount };
  if (!newest?.lines.some(({ line }) => line > 0)) {
    const file = newest?.lines[0]?.file;
    const where = file ? text` The function is in ${location({ file, line: 0 })}.` : "";
    return { blocks: [paragraph(text`The profiles have no line numbers.${where}`, "quiet")], data };
  }
  const lines = newest.lines.toSorted((a, b) => b.total - a.total);
  const rows = lines.slice(0, limit).map((line) => {
    const [callee] = line.callees;
    const share = line.total / newest.functionTotal;
    const itself = line.line > 0 ? `line ${line.line} itself` : "the function itself";
    const work = callee && callee.total >= line.self ? text`calls ${code(callee.name)}` : itself;
    return { cells: [formatShare(share), source.format(line.total), location(line), work], share };
  });
  const scope = text`The lines of ${value(shortVersion(newest.version))}, the newest of ${plural(versionCount, "version")}:`;
  const build = describeBuild(newest);
  return {
    blocks: [
      ...(versionCount > 1 ? [paragraph(scope)] : []),
      table("line", [">Share", `>${source.type.name}`, "Line", "Mostly"], rows, lines.length),
      ...(reportsOnlyFirstLine(name)
        ? [paragraph("Node.js usually reports only a function’s first line.", "quiet")]
        : []),
      ...(build ? [build] : []),
    ],
    data,
  };
}

async function callsOf(source: Source, functionName: string, limit: number): Promise<Section> {
  const analysis = await source.analyze({ maxRows: 1, functionName });
  const data = { callers: neighborsIn(analysis.callers), callees: neighborsIn(analysis.callees) };
  const tableOf = (noun: string, title: string, all: typeof data.callers): Block[] => {
    const rows = all.slice(0, limit).map(({ name, total, share }) => ({
      cells: [formatShare(share), source.format(total), code(name)],
      share,
    }));
    return all.length > 0 ? [table(noun, [">Share", `>${source.type.name}`, title], rows, all.length)] : [];
  };
  return {
    blocks: [...tableOf("caller", "Called by", data.callers), ...tableOf("callee", "Calls", data.callees)],
    data,
  };
}

/** Lists the children of node 1, which is the function itself, the largest first. */
function neighborsIn(graph: Graph | undefined): { name: string; total: number; share: number }[] {
  if (!graph) return [];
  const totals = nodeTotals(graph.parent, graph.self);
  return graph.parent
    .flatMap((parent, node) => (parent === 1 && graph.name[node] !== OTHER_NAME ? node : []))
    .map((node) => ({
      name: graph.names[graph.name[node]!]!,
      total: totals[node]!,
      share: totals[node]! / totals[1]!,
    }))
    .sort((a, b) => b.total - a.total);
}

/** Lists a function's level over time: its value per second, or a gauge's mean per instance. */
async function historyOf(source: Source, name: string): Promise<Section> {
  if (!(source instanceof ServerSource)) return { blocks: [], data: {} };
  const { fromMs, toMs } = source.range;
  const stepMs = BigInt(Math.ceil((toMs - fromMs) / HISTORY_STEPS / 60_000) * 60_000);
  const history = await source.server.analysis("getFunctionHistory", {
    ...source.fields,
    stepMs,
    functionNames: [name],
  });
  const { points: levels = [], errors = [] } = history.functions[0] ?? {};
  const { formatLevel } = source.type;
  const points = levels
    .map((level, step) => ({
      timeMs: Math.max(fromMs, history.startMs + step * history.stepMs),
      level,
      error: errors[step],
    }))
    .filter(({ level }) => level !== NO_PROFILES);
  const steps = points.map(
    ({ timeMs, level, error }) =>
      `${formatLevel(level)}${error ? ` ±${formatLevel(error)}` : ""} from ${formatTime(timeMs, toMs)}`,
  );
  return {
    blocks: steps.length > 1 ? [paragraph(`Over time: ${steps.join("; ")}.`)] : [],
    data: { history: points },
  };
}
