/**
 * Writes profiles from the server or from files as the three tables that docs/guides/sql.md
 * describes.
 */
import { identifyFunctions, joinRuns, sourceFileOf, type LineTree, type Run } from "@hearth/analysis";
import { selectorFor, ServerSource, withMatchers, type FileSource, type Source } from "@hearth/reports";
import { equals, formatFilters } from "@hearth/reports/text/filters";
import type { TimeRange } from "@hearth/reports/text/time-range";
import { parquetWriteBuffer, type ColumnSource } from "hyparquet-writer";
import { usageError } from "../../define-command.ts";
import type { Terminal } from "../../output/terminal.ts";

export interface TableOptions {
  /** The labels that tell series apart. By default, all do. */
  readonly by: readonly string[] | undefined;
  /** By default, each series has one time for the whole range. */
  readonly stepMs: number | undefined;
}

type Labels = Readonly<Record<string, string>>;

/** The samples of one series in one step. */
interface Part {
  readonly seriesId: number;
  readonly timeMs: number | undefined;
  /** The call tree with its values, in the form that also holds one run of a program. */
  readonly run: Run;
}

/** Each series and step takes a query, and all results are held in memory. */
const MAX_QUERIES = 5000;
const CONCURRENT_QUERIES = 4;

/** Returns the content of each table's file. */
export async function encodeTables(
  source: Source,
  options: TableOptions,
  terminal: Terminal,
): Promise<Record<"series" | "samples" | "frames", Uint8Array>> {
  const { series, parts } =
    source instanceof ServerSource
      ? await fetchParts(source, options, terminal)
      : await partsOfFiles(source as FileSource);
  // All parts get one call tree. `aggregates[i]` has the values of `parts[i]`, by node of that
  // tree.
  const { tree, aggregates } = joinRuns(parts.map(({ run }) => run));
  const samples = aggregates.flatMap(({ nodes, values }, index) => {
    const byNode = new Map<number, number>();
    for (let i = 0; i < nodes.length; i++)
      if (values[i]! > 0) byNode.set(nodes[i]!, (byNode.get(nodes[i]!) ?? 0) + values[i]!);
    return Array.from(byNode, ([stackId, value]) => ({ part: parts[index]!, stackId, value }));
  });
  return {
    series: encode([
      { name: "series_id", type: "INT32", data: series.map((_, id) => id) },
      { name: "profile_type", type: "STRING", data: series.map(() => source.type.id) },
      { name: "service_name", type: "STRING", data: series.map((labels) => labels["service_name"] ?? null) },
      { name: "labels", type: "JSON", data: series },
    ]),
    samples: encode([
      {
        name: "time",
        type: "TIMESTAMP",
        data: samples.map(({ part: { timeMs } }) => (timeMs === undefined ? null : new Date(timeMs))),
      },
      { name: "series_id", type: "INT32", data: samples.map(({ part }) => part.seriesId) },
      { name: "stack_id", type: "INT32", data: samples.map(({ stackId }) => stackId) },
      { name: "value", type: "INT64", data: samples.map(({ value }) => BigInt(Math.round(value))) },
    ]),
    frames: encode(frameColumns(tree, new Set(samples.map(({ stackId }) => stackId)))),
  };
}

async function partsOfFiles(source: FileSource): Promise<{ series: Labels[]; parts: Part[] }> {
  const parts = (await source.runs()).map((run, seriesId) => ({ seriesId, timeMs: undefined, run }));
  return { series: source.files.map(({ path }) => ({ file: path })), parts };
}

async function fetchParts(
  source: ServerSource,
  { by, stepMs }: TableOptions,
  terminal: Terminal,
): Promise<{ series: Labels[]; parts: Part[] }> {
  const { server, selector, range, type } = source;
  const ofType = selectorFor(withMatchers(selector, formatFilters([equals("__profile_type__", type.id)])));
  const sets = await server.labelSets(ofType, by ? ["service_name", ...by] : [], range);
  const names = [...new Set(sets.flatMap(Object.keys))].filter((name) => !name.startsWith("__")).sort();
  // An absent label is matched as empty. Otherwise, series with more labels would match too.
  const byMatchers = new Map(
    sets.map((set) => [formatFilters(names.map((name) => equals(name, set[name] ?? ""))), set]),
  );
  const steps = stepsOf(range, stepMs);
  const queries = [...byMatchers.keys()]
    .sort()
    .flatMap((matchers, seriesId) => steps.map((step) => ({ matchers, seriesId, step })));
  if (queries.length > MAX_QUERIES) {
    throw usageError(
      `${byMatchers.size} series in ${steps.length} steps would take more than ${MAX_QUERIES} queries; use --by, or a longer --step`,
    );
  }
  const fetchPart = async ({ matchers, seriesId, step }: (typeof queries)[number]): Promise<Part[]> =>
    (await source.runs(withMatchers(selector, matchers), step)).map((run) => ({
      seriesId,
      timeMs: step.fromMs,
      run,
    }));
  const parts: Part[] = [];
  for (let done = 0; done < queries.length; done += CONCURRENT_QUERIES) {
    terminal.progress(`Fetching samples: ${done} of ${queries.length} queries…`);
    parts.push(...(await Promise.all(queries.slice(done, done + CONCURRENT_QUERIES).map(fetchPart))).flat());
  }
  const visible = (set: Labels): Labels =>
    Object.fromEntries(names.flatMap((name) => (set[name] ? [[name, set[name]]] : [])));
  return {
    series: [...byMatchers.keys()].sort().map((matchers) => visible(byMatchers.get(matchers)!)),
    parts,
  };
}

/** Steps start at multiples of their length, apart from the first. */
function stepsOf(range: TimeRange, stepMs: number | undefined): TimeRange[] {
  if (stepMs === undefined) return [range];
  const steps = [];
  for (
    let startMs = range.fromMs - (range.fromMs % stepMs);
    startMs < range.toMs && steps.length <= MAX_QUERIES;
    startMs += stepMs
  )
    steps.push({ fromMs: Math.max(startMs, range.fromMs), toMs: Math.min(startMs + stepMs, range.toMs) });
  return steps;
}

/** Frames have the names under which `hearth top` lists them, so that SQL gives the same totals. */
function frameColumns(tree: LineTree, stackIds: ReadonlySet<number>): ColumnSource[] {
  const functions = identifyFunctions(tree);
  const files = tree.names.map((name, index) => sourceFileOf(name, tree.files[index]!));
  const [stacks, depths, nodes]: [number[], number[], number[]] = [[], [], []];
  for (const stackId of stackIds) {
    for (let node = stackId, depth = 0; node !== 0; node = tree.parent[node]!, depth++) {
      stacks.push(stackId);
      depths.push(depth);
      nodes.push(node);
    }
  }
  return [
    { name: "stack_id", type: "INT32", data: stacks },
    { name: "depth", type: "INT32", data: depths },
    {
      name: "function",
      type: "STRING",
      data: nodes.map((node) => functions.names[functions.name[functions.nodeOf[node]!]!]),
    },
    { name: "file", type: "STRING", data: nodes.map((node) => files[tree.name[node]!] || null) },
    { name: "line", type: "INT32", data: nodes.map((node) => tree.line[node] || null) },
  ];
}

function encode(columnData: ColumnSource[]): Uint8Array {
  return new Uint8Array(parquetWriteBuffer({ columnData, rowGroupSize: 100_000 }));
}
