/*
 * Functions are matched by name. If names are missing, or don't mean the same in the older profile
 * (side A) and the newer one (side B), the statistical tests still give a result, but it is
 * worthless.
 */
import { isUnnamed, parseFunctionName } from "@hearth/analysis";
import { largest, sum } from "@hearth/analysis/statistics";

import { MIN_MINIFIED_SHARE, MIN_RESPELLED_SHARE, MIN_UNNAMED_SHARE } from "../thresholds.ts";
import { isOwnOrLibrary, RUNTIME } from "./attribution.ts";
import { CallSums } from "./call-sums.ts";
import { mapSides } from "./row-table.ts";
import type { Evaluation } from "./evaluate.ts";
import type { Measurement } from "./measure.ts";

export interface NameProblem {
  /** "respelled" means that a name's last part stayed the same, but the rest of it changed. */
  readonly type: "unnamed" | "minified" | "respelled";
  /** For "unnamed", the binary. Otherwise, an affected function. */
  readonly name: string;
}

/** Returns the reason why a verdict cannot be trusted, if there is one. */
export function findNameProblem(
  measurement: Measurement,
  verdict: Evaluation["verdict"],
): NameProblem | undefined {
  const unnamed = findUnnamed(measurement, verdict);
  // With these verdicts, all functions kept their shares ("uniform": only the total moved), so the
  // names evidently match.
  if (unnamed || verdict === "unchanged" || verdict === "uniform" || verdict === "uneven") return unnamed;
  const { attribution, byFunctionNode } = measurement;
  const sums = new CallSums(attribution, byFunctionNode);
  const functions = sums.names
    .filter((name) => isOwnOrLibrary(attribution, name))
    .map((name) => {
      const { a, b } = sums.of(name);
      const text = attribution.functions.names[name]!;
      const { syntax, file, forms, short } = parseFunctionName(text);
      const last = forms.at(-1)!;
      return {
        text,
        a,
        b,
        weight: a / sums.total.a + b / sums.total.b,
        isMinified:
          syntax === "java"
            ? last.length <= 2
            : /\.[cm]?js$/u.test(file) && /^[\w$]{1,3}(?:\.|$)/u.test(short),
        unqualifiedName: syntax === "script" ? `${file}:${last}` : last,
      };
    });
  const weightOf = (some: typeof functions): number => sum(some.map(({ weight }) => weight));
  const problem = (type: NameProblem["type"], some: typeof functions, minShare: number) =>
    weightOf(some) > minShare * weightOf(functions)
      ? { type, name: largest(some, ({ b }) => b)!.text }
      : undefined;
  const [gone, added] = [functions.filter(({ b }) => b === 0), functions.filter(({ a }) => a === 0)];
  const alike = (some: typeof functions, others: typeof functions): typeof functions => {
    const known = new Set(others.map(({ unqualifiedName }) => unqualifiedName));
    return some.filter(({ unqualifiedName }) => known.has(unqualifiedName));
  };
  return (
    problem(
      "minified",
      functions.filter(({ isMinified }) => isMinified),
      MIN_MINIFIED_SHARE,
    ) ?? problem("respelled", [...alike(gone, added), ...alike(added, gone)], MIN_RESPELLED_SHARE)
  );
}

function findUnnamed(
  { attribution, self }: Measurement,
  verdict: Evaluation["verdict"],
): NameProblem | undefined {
  const { functions, costItems, costItemOf } = attribution;
  const lacksName = functions.names.map(
    (name) => isUnnamed(name) || /^\[?(?:0x[\da-f]+|unknown)\]?$/u.test(name),
  );
  if (!lacksName.includes(true)) return undefined;
  const byName = new Map<number, number>();
  const { a, b } = mapSides(self, (values) => {
    let [unnamed, all] = [0, 0];
    for (const [node, value] of values.entries()) {
      // `name` is the function that this stack is charged to. The runtime's stacks don't count.
      const { costCenter, name } = costItems[costItemOf[node]!]!;
      if (costCenter !== RUNTIME) all += value;
      if (!lacksName[name]) continue;
      unnamed += value;
      byName.set(name, (byName.get(name) ?? 0) + value);
    }
    return unnamed / all || 0;
  });
  // "slower" stands if both sides have a comparable share of unnamed code, because the named code
  // can then still be measured against it.
  if (Math.max(a, b) < MIN_UNNAMED_SHARE || (verdict === "slower" && Math.min(a, b) >= Math.max(a, b) / 4))
    return undefined;
  const name = functions.names[largest(byName, ([, value]) => value)![0]]!;
  return { type: "unnamed", name: isUnnamed(name) ? parseFunctionName(name).package : "" };
}
