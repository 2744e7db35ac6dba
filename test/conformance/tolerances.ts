/*
 * Some responses differ from the recorded ones in a known way, but are too large to be listed in
 * `differences.ts`. `docs/reference/differences.md` describes each of these differences.
 */

/** Takes two normalized responses, and returns the parts of them that must still be equal. */
type Tolerance = (recorded: unknown, actual: unknown) => readonly [unknown, unknown];

const TRUNCATED_ONCE = [
  ...["nodes-64", "nodes-150", "tree-64", "samples-64"].map((id) => `query-truncation/${id}`),
  ...["nodes-30", "nodes-300", "nodes-1000", "objects-100", "tree-100", "inuse-200", "diff-50"].map(
    (id) => `query-truncation-memory/${id}`,
  ),
];

const WITH_HIDDEN_CLASSES = [
  ...["in_new_tlab_bytes", "in_new_tlab_objects", "outside_tlab_bytes", "outside_tlab_objects"].map(
    (type) => `memory-alloc_${type}`,
  ),
  "mutex-contentions",
  "mutex-delay",
  "process_cpu-cpu",
].flatMap((type) => [`formats-jfr-plain/flame-${type}`, `formats-jfr-plain/pprof-${type}`]);

/** The tolerated differences, keyed by `<case>/<step id>`. */
export const tolerances: Readonly<Record<string, Tolerance>> = {
  ...Object.fromEntries(TRUNCATED_ONCE.map((place) => [place, allowMoreFrames])),
  ...Object.fromEntries(WITH_HIDDEN_CLASSES.map((place) => [place, mergeHiddenClasses])),
  // Among an exemplar's sorted labels, `service_name` follows `__unit__`.
  "query-series-exemplars/by-both": replaceInRecorded(
    /(?<="__unit__","value":"\w+"\}),\{"name":"service_name","value":"\w+"\}/gu,
    "",
  ),
};

/** Requires every recorded frame with its exact values, except for the `other` frames. */
function allowMoreFrames(recorded: unknown, actual: unknown): readonly [unknown, unknown] {
  const named = rowsOf(recorded).filter((row) => !/;other[ \d]+$/u.test(row));
  const present = new Set(rowsOf(actual));
  return [named, named.filter((row) => present.has(row))];
}

function rowsOf(meaning: unknown): readonly string[] {
  const { body = [] } = meaning as { body?: string[] | { flamegraph: { rows: string[] } } };
  return Array.isArray(body) ? body : body.flamegraph.rows;
}

/** Removes the addresses from the recorded names of Java classes, and sums rows that then match. */
function mergeHiddenClasses(recorded: unknown, actual: unknown): readonly [unknown, unknown] {
  const renamed = JSON.stringify(recorded).replaceAll(
    /([\w.$]+?)(?:\$\d+)?\+0x[\da-f]+\/\d+/gu,
    (_, name: string) => `${name.replaceAll(".", "/")}_`,
  );
  const merged: unknown = JSON.parse(renamed, (key, value: unknown) =>
    (key === "rows" || key === "samples") && Array.isArray(value) ? sumRows(value as string[]) : value,
  );
  return [merged, actual];
}

function sumRows(rows: readonly string[]): string[] {
  const sums = new Map<string, number[]>();
  for (const row of rows) {
    const [, path = "", values = ""] = /^(.*?) ([\d ]+)$/u.exec(row) ?? [];
    sums.set(
      path,
      values.split(" ").map((value, index) => Number(value) + (sums.get(path)?.[index] ?? 0)),
    );
  }
  return Array.from(sums, ([path, values]) => `${path} ${values.join(" ")}`).sort();
}

function replaceInRecorded(pattern: RegExp, replacement: string): Tolerance {
  return (recorded, actual) => [
    JSON.parse(JSON.stringify(recorded).replaceAll(pattern, replacement)),
    actual,
  ];
}
