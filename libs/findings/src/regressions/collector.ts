/*
 * The garbage collector works for all code at once, so no function of the application shows what it
 * costs. We test its share against all the other code, which a release can raise by allocating more
 * or by changing the collector's settings.
 */
import { largest, sum } from "@hearth/analysis/statistics";
import { usualName } from "@hearth/labels/known-types";

import { MIN_CHANGE } from "../thresholds.ts";
import { RUNTIME } from "./attribution.ts";
import { mapSides, NO_COLUMN, sumColumns } from "./row-table.ts";
import { estimateOf, type FindingCause } from "./finding.ts";
import type { Measurement } from "./measure.ts";
import { fixedCostLoad, followsTrend, isWarmUp } from "./real-step.ts";
import { testShare } from "./shares.ts";

/** The outermost frames of the collectors of Go, the JVM, V8, .NET, Python and Ruby. */
const COLLECTOR = new RegExp(
  `(?:^|[.!:])(?:${[
    "runtime\\.(?:gcBgMarkWorker|gcAssistAlloc|bgsweep)",
    "(?:WorkerThread|GangWorker|GCTaskThread|ConcurrentGCThread)::run",
    "VM_(?:G1Collect|GenCollect|SerialCollect|Parallel(?:GC|Collect))\\w{0,40}::doit",
    "Garbage Collect(?:ion|or)",
    "\\(garbage collect(?:or|ion)\\)",
    "gc_collect_main",
  ].join("|")})$`,
  "u",
);

/** Returns the collector as a cause, if it clearly works harder for the same work. */
export function testCollector(measurement: Measurement, profileTypeId: string): FindingCause | undefined {
  if (usualName(profileTypeId) !== "process_cpu") return undefined;
  const { attribution, rows, self, tests } = measurement;
  const { lines, functions, costItems, costItemOf } = attribution;
  const isRoot = functions.names.map((name) => COLLECTOR.test(name));
  if (!isRoot.includes(true)) return undefined;
  const rootOf = new Uint32Array(costItemOf.length);
  const byRoot = new Map<number, number>();
  for (let node = 1; node < rootOf.length; node++) {
    const name = functions.name[functions.nodeOf[node]!]!;
    const root = (rootOf[node] = rootOf[lines.parent[node]!]! || (isRoot[name] ? name : 0));
    if (root !== 0) byRoot.set(root, (byRoot.get(root) ?? 0) + self.b[node]!);
  }
  // Column 0 sums the collector, and column 1 all code outside the language's runtime.
  const columnOf = costItemOf.map((costItem, node) =>
    rootOf[node] === 0 ? (costItems[costItem]!.costCenter === RUNTIME ? NO_COLUMN : 1) : 0,
  );
  const [collector, code] = sumColumns(rows, columnOf, 2);
  // A collector may have a fixed cost, so its share rises when the load (the work of the newer side
  // B, divided by that of A) falls. To rule that out, we also test it against `steady`: the other
  // code as if its load had not fallen.
  const load = sum(code!.b) / sum(code!.a);
  const factor = Math.max(1, fixedCostLoad(measurement) / load);
  const steady = mapSides(code!, (values, side) => (side === "b" ? values.map((x) => x * factor) : values));
  const test = testShare(rows, collector!, code!);
  if (testShare(rows, collector!, steady).z < tests.minZ || test.change < MIN_CHANGE) return undefined;
  const share = { column: collector!, reference: code!, z: test.z, isOtherCode: false };
  if (followsTrend(measurement, share) || isWarmUp(measurement, share)) return undefined;
  const functionName = functions.names[largest(byRoot, ([, value]) => value)![0]]!;
  return { functionName, callee: "", file: "", line: 0, isCollector: true, ...estimateOf(test) };
}
