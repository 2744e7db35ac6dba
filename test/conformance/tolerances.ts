/*
 * Some responses differ from the recorded ones in a known way, but are too large to be listed in
 * `differences.ts`. `docs/differences.md` describes each of these differences.
 */

/** Takes two normalized responses, and returns the parts of them that must still be equal. */
type Tolerance = (recorded: unknown, actual: unknown) => readonly [unknown, unknown];

const TRUNCATED_ONCE = [
  ...["nodes-64", "nodes-150", "tree-64", "samples-64"].map((id) => `query-truncation/${id}`),
  ...["nodes-30", "nodes-300", "nodes-1000", "objects-100", "tree-100", "inuse-200", "diff-50"].map(
    (id) => `query-truncation-memory/${id}`,
  ),
];

/** The tolerated differences, keyed by `<case>/<step id>`. */
export const tolerances: Readonly<Record<string, Tolerance>> = {
  ...Object.fromEntries(TRUNCATED_ONCE.map((place) => [place, allowMoreFrames])),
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

function replaceInRecorded(pattern: RegExp, replacement: string): Tolerance {
  return (recorded, actual) => [
    JSON.parse(JSON.stringify(recorded).replaceAll(pattern, replacement)),
    actual,
  ];
}
