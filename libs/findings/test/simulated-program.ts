import type { Aggregate } from "@hearth/analysis";
import { seededRandom } from "@hearth/runtime";

import type { AggregateBuilder, Frame } from "./aggregate-builder.ts";

export const BUCKET_MS = 5 * 60_000;

/**
 * Maps stacks to their cost. A stack is written root first, as in "checkout:12 price:30 regexp.Do".
 * Names without a dot are own functions, and `@name` in front sets the endpoint.
 */
export type Program = Readonly<Record<string, number>>;

/** A shop with two endpoints, whose costs add up to 100. */
export const SHOP: Program = {
  "checkout:10 encoding/json.Unmarshal": 12,
  "checkout:11 validate:20": 4,
  "checkout:12 price:30": 14,
  "checkout:12 price:34 sort.Slice": 6,
  "checkout:13 receipt:40 fmt.Sprintf": 8,
  "search:50 rank:60": 16,
  "search:51 match:70 strings.Contains": 12,
  "search:52 render:80 encoding/json.Marshal": 14,
  "github.com/gin-gonic/gin.route": 6,
  "runtime.gcBgMarkWorker": 8,
};

export interface Run {
  readonly seed: number;
  readonly firstBucket?: number;
  readonly bucketCount?: number;
  readonly instanceCount?: number;
  /** Scales everything except the runtime. */
  readonly load?: number;
  /** The relative standard deviation of each function's cost between runs. */
  readonly runNoise?: number;
}

/** Returns the program with the cost of the stacks that start with `prefix` scaled. */
export function scaled(program: Program, prefix: string, factor: number): Program {
  return Object.fromEntries(
    Object.entries(program).map(([stack, cost]) => [stack, stack.startsWith(prefix) ? cost * factor : cost]),
  );
}

export function rewritten(program: Program, rewrite: (stack: string) => string): Program {
  return Object.fromEntries(Object.entries(program).map(([stack, cost]) => [rewrite(stack), cost]));
}

/** Simulates a run with drifting load, sampling noise, and noise that lasts for the whole run. */
export function simulateRun(
  builder: AggregateBuilder,
  program: Program | ((age: number) => Program),
  run: Run,
): Aggregate[] {
  const { seed, firstBucket = 0, bucketCount = 6, instanceCount = 2, load = 1, runNoise = 0.05 } = run;
  const random = seededRandom(seed);
  const noise = (deviation: number): number =>
    Math.exp(deviation * Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next()));
  const accidents = new Map<string, number>();
  const aggregates: Aggregate[] = [];
  for (let age = 0; age < bucketCount; age++) {
    const stacks = Object.entries(typeof program === "function" ? program(age) : program);
    for (let instanceGroup = 0; instanceGroup < instanceCount; instanceGroup++) {
      const drift = load * noise(0.05);
      for (const [endpoint, part] of Map.groupBy(stacks, ([stack]) => /^@(\S+)/u.exec(stack)?.[1])) {
        const samples = part.map(([stack, cost]) => {
          if (!accidents.has(stack)) accidents.set(stack, noise(runNoise));
          const factor = stack.startsWith("runtime.") ? 1 : drift;
          return [framesOf(stack), 1e6 * cost * factor * accidents.get(stack)! * noise(0.03)] as const;
        });
        const startMs = (firstBucket + age) * BUCKET_MS;
        aggregates.push(
          builder.aggregate(samples, { labels: endpoint ? { endpoint } : {}, instanceGroup, startMs }),
        );
      }
    }
  }
  return aggregates;
}

function framesOf(stack: string): Frame[] {
  return stack
    .split(" ")
    .filter((word) => !word.startsWith("@"))
    .map((word): Frame => {
      const [name = "", line = "0"] = word.split(":");
      if (name.includes("!0x")) return [name, "", 0];
      if (!name.includes(".")) return [`main.${name}`, "/app/main.go", Number(line)];
      const pkg = name.slice(0, name.lastIndexOf("."));
      return [
        name,
        pkg.includes(".") ? `/go/pkg/mod/${pkg}@v1.0.0/lib.go` : `/usr/local/go/src/${pkg}/lib.go`,
        0,
      ];
    });
}
