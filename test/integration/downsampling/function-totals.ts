/*
 * A property test of `hearth.v1.AnalysisService`. Random profiles are pushed to a real server, and
 * the results of random queries must equal those of a model that walks every stack.
 */
import {
  type Graph,
  type LabelTotalsReport,
  nodeTotals,
  OTHER_NAME,
  type ProfileAnalysis,
} from "@hearth/analysis";
import type { Comparison } from "@hearth/findings";
import { buildPprof } from "@hearth/testing";
import { expect } from "@jest/globals";
import fc from "fast-check";
import { type Tenant, TYPE } from "../deletion/deletion-client.ts";

export const ROUND_COUNT = 4;

/** Each round has its own timestamp, aligned so that downsampling does not change it. */
const timeOf = (round: number): number => Date.UTC(2026, 2, 2, 10, 10 * round);

/**
 * We use few names so that recursion is common. The name "other" checks that a real function with
 * that name is not mistaken for the node that stands for truncated frames.
 */
const NAMES = ["main.a", "main.b", "shop/c.Run", "regexp.Compile", "runtime.mallocgc", "other"];
const isOwn = (name: string): boolean => /^(?:main|shop)/u.test(name);
const PODS = ["a", "b", "c"];

/** All profiles draw from one pool, so that downsampling has stacks to add up. */
const STACKS = fc.sample(fc.array(fc.constantFrom(...NAMES), { minLength: 1, maxLength: 8 }), {
  seed: 1,
  numRuns: 80,
});

const anySample = fc.record({
  round: fc.nat(ROUND_COUNT - 1),
  pod: fc.constantFrom(...PODS),
  stack: fc.constantFrom(...STACKS),
  value: fc.integer({ min: 1, max: 2 ** 40 }),
});

/** The profiles are fixed, so the seed that fast-check prints is enough to repeat a failure. */
const SAMPLES = fc.sample(fc.noBias(anySample), { seed: 1, numRuns: 400 });
type Sample = (typeof SAMPLES)[number];

interface Selection {
  readonly pods: readonly string[];
  readonly firstRound: number;
  readonly roundCount: number;
}

/** Selects whole datasets. */
const EVERYTHING = { pods: PODS, firstRound: -1, roundCount: ROUND_COUNT + 2 };

const anySelection = fc.record({
  pods: fc.subarray(PODS, { minLength: 1 }),
  firstRound: fc.integer({ min: -1, max: 2 }),
  roundCount: fc.integer({ min: 1, max: ROUND_COUNT }),
});
const anyOptions = fc.record({
  maxNodes: fc.constantFrom(1, 5, 10_000),
  search: fc.constantFrom("", "MAIN", "run", "nothing"),
  functionName: fc.constantFrom(...NAMES),
});

export async function pushRound(tenant: Tenant, round: number): Promise<void> {
  const series = PODS.map((pod) => {
    const profile = buildPprof({
      sampleTypes: [["cpu", "nanoseconds"]],
      periodType: ["cpu", "nanoseconds"],
      period: 1,
      timeNanos: BigInt(timeOf(round)) * 1_000_000n,
      samples: select(SAMPLES, { pods: [pod], firstRound: round, roundCount: 1 }).map(({ stack, value }) => ({
        stack: stack.toReversed(),
        values: [value],
      })),
    });
    const labels = Object.entries({ __name__: "process_cpu", service_name: "shop", pod });
    return {
      labels: labels.map(([name, value]) => ({ name, value })),
      samples: [{ rawProfile: Buffer.from(profile).toString("base64") }],
    };
  });
  await tenant.call("push.v1.PusherService/Push", { series });
}

export async function checkFunctionTotals(tenant: Tenant, pushedRounds: number): Promise<void> {
  const pushed = SAMPLES.filter(({ round }) => round < pushedRounds);
  const call = (method: string, body: object): Promise<unknown> =>
    tenant.call(`hearth.v1.AnalysisService/${method}`, { profileTypeId: TYPE, ...body });
  const property = fc.asyncProperty(anySelection, anySelection, anyOptions, async (a, b, options) => {
    const [profile, comparison, totals] = (await Promise.all([
      call("AnalyzeProfile", { ...requestOf(a), options }),
      call("CompareProfiles", { a: requestOf(a), b: requestOf(b), options }),
      call("GetLabelTotals", requestOf(a)),
    ])) as [ProfileAnalysis, Comparison, LabelTotalsReport];
    const samples = select(pushed, a);
    expect(totalsOf(profile)).toEqual(model(samples, options.search));
    expect(totalsOf(sideOf(comparison, "a"))).toEqual(model(samples, options.search));
    expect(totalsOf(sideOf(comparison, "b"))).toEqual(model(select(pushed, b), options.search));
    checkGraphs(profile, samples, options);
    const pods = totals.labels.find(({ name }) => name === "pod")?.values ?? [];
    expect(sums(pods.map(({ value, total }) => [value, total]))).toEqual(
      sums(samples.map(({ pod, value }) => [pod, value])),
    );
  });
  const options = { search: "", functionName: "main.a" } as const;
  await fc.assert(property, {
    numRuns: 8,
    includeErrorInReport: true,
    examples: [
      [EVERYTHING, EVERYTHING, { ...options, maxNodes: 1 }],
      [EVERYTHING, EVERYTHING, { ...options, maxNodes: 10_000 }],
    ],
  });
}

function requestOf({ pods, firstRound, roundCount }: Selection): object {
  return {
    labelSelector: `{pod=~"${pods.join("|")}"}`,
    start: timeOf(firstRound),
    end: timeOf(firstRound + roundCount),
  };
}

function select(samples: readonly Sample[], { pods, firstRound, roundCount }: Selection): Sample[] {
  return samples.filter(
    ({ pod, round }) => pods.includes(pod) && round >= firstRound && round < firstRound + roundCount,
  );
}

function model(samples: readonly Sample[], search: string): ReturnType<typeof totalsOf> {
  const matches = (text: string): boolean => text.toLowerCase().includes(search.toLowerCase());
  const sumBy = (keys: (stack: string[]) => string[]) =>
    sums(
      samples.flatMap(({ stack, value }) =>
        keys(stack)
          .filter(matches)
          .map((key) => [key, value] as const),
      ),
    );
  const sumIf = (counts: (stack: string[]) => boolean) =>
    samples.reduce((sum, { stack, value }) => sum + (counts(stack) ? value : 0), 0);
  return {
    total: sumIf(() => true),
    matched: sumIf((stack) => search !== "" && stack.some(matches)),
    ownSelf: sumIf((stack) => isOwn(stack.at(-1)!)),
    self: sumBy((stack) => stack.slice(-1)),
    totals: sumBy((stack) => [...new Set(stack)]),
    calls: sumBy((stack) => {
      const last = stack.findLastIndex(isOwn);
      return [`${stack[last] ?? ""};${stack[last + 1] ?? ""}`];
    }),
  };
}

type Totals = Pick<ProfileAnalysis, "total" | "matched" | "selfByOwner" | "functions" | "calls">;

function totalsOf({ total, matched, selfByOwner, functions, calls }: Totals) {
  return {
    total,
    matched,
    ownSelf: selfByOwner.own,
    self: sums(functions.map(({ name, self }) => [name, self])),
    totals: sums(functions.map(({ name, total }) => [name, total])),
    calls: sums(calls.map(({ caller, callee, value }) => [`${caller};${callee}`, value])),
  };
}

function sideOf(comparison: Comparison, side: "a" | "b"): Totals {
  const suffix = side === "a" ? "A" : "B";
  return {
    ...comparison[side],
    functions: comparison.functions.map((row) => ({
      ...row,
      self: row[`self${suffix}`],
      total: row[`total${suffix}`],
    })),
    calls: comparison.calls.map((row) => ({ ...row, value: row[side] })),
  };
}

/** Every node that survives the node limit must have the total of the stacks that lead to it. */
function checkGraphs(
  profile: ProfileAnalysis,
  samples: readonly Sample[],
  { functionName, maxNodes }: { functionName: string; maxNodes: number },
): void {
  const check = (graph: Graph | undefined, pathOf: (stack: string[], at: number) => string[]): void => {
    const expected = sums(
      samples.flatMap(({ stack, value }) => {
        const path = pathOf(stack, stack.indexOf(functionName));
        return path.map((_, depth) => [path.slice(0, depth + 1).join(";"), value] as const);
      }),
    );
    const actual = totalsByPath(graph!);
    expect(expected).toMatchObject(actual);
    const largest = (totals: Record<string, number>) => Object.values(totals).sort((x, y) => y - x);
    expect(largest(actual)).toEqual(largest(expected).slice(0, maxNodes));
  };
  check(profile.graph, (stack) => stack);
  check(profile.callees, (stack, at) => (at < 0 ? [] : stack.slice(at)));
  check(profile.callers, (stack, at) => stack.slice(0, at + 1).reverse());
}

function totalsByPath({ names, name, parent, self }: Graph): Record<string, number> {
  const pathOf = (node: number): string[] =>
    node === 0 ? [] : [...pathOf(parent[node]!), names[name[node]!]!];
  const totals = nodeTotals(parent, self);
  return sums(
    name.flatMap((index, node) =>
      index > OTHER_NAME ? [[pathOf(node).join(";"), totals[node]!] as const] : [],
    ),
  );
}

function sums(entries: readonly (readonly [string, number])[]): Record<string, number> {
  const result: Record<string, number> = {};
  for (const [key, value] of entries) if (value > 0) result[key] = (result[key] ?? 0) + value;
  return result;
}
