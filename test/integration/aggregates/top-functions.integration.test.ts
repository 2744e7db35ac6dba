import { AnalysisService } from "@hearth/proto/hearth/v1";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { costlyRuns, type RowSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { clientOf, START_MS } from "../../../services/query-frontend/test/fakes.ts";
import { anySamples, CPU, frontendOver, STORAGES, sums, UNCOMPACTED } from "./stored-profiles.ts";

const NODE_CPU = "process_cpu:cpu:nanoseconds:wall:nanoseconds";
const HEAP = "memory:inuse_space:bytes:space:bytes";
const RANGE_MS = 20 * MINUTE_MS;
const RANGE = { start: BigInt(START_MS), end: BigInt(START_MS + RANGE_MS) };
/** This many nanoseconds in the range are one core. */
const CORE = RANGE_MS * 1e6;
const PRICES = { pricePerCoreHour: 0.04, pricePerGbHour: 0.005, priceCurrency: "EUR" };

const SHARED = "github.com/acme/money.Add";
const NAMES = ["main.run", "main.price", SHARED, "regexp.Compile"];

/** The shared package is a dependency of all services but the one that it belongs to. */
function fileOf(name: string, service: string): string {
  if (name !== SHARED) return name.startsWith("main") ? "/src/main.go" : "/usr/local/go/src/regexp/regexp.go";
  return service === "money" ? "/src/money/add.go" : "/go/pkg/mod/github.com/acme/money@v1.2.3/add.go";
}

function originOf(name: string, service: string): string {
  if (name === SHARED) return service === "money" ? "own" : "library";
  return name.startsWith("main") ? "own" : "standard";
}

function profile(
  id: number,
  minute: number,
  [type, service, pod = "a"]: readonly string[],
  samples: RowSketch["samples"],
): RowSketch[] {
  const labels = { __profile_type__: type!, pod, service_name: service! };
  const located = samples.map(([stack, value]) => {
    const frames = stack.split(";").map((name) => `${name} at ${fileOf(name, service!)}:${id % 3}`);
    return [frames.join(";"), value] as const;
  });
  return [{ id, timeMs: START_MS + minute * MINUTE_MS, labels, samples: located }];
}

const anyStack = fc
  .array(fc.constantFrom(...NAMES), { maxLength: 4 })
  .map((names) => ["main.run", ...names].join(";"));
const anyProfiles = fc.array(anyStack, { minLength: 1, maxLength: 5 }).chain((stacks) =>
  fc.array(
    fc.record({
      minute: fc.nat(24),
      service: fc.constantFrom("shop", "till", "money"),
      type: fc.constantFrom(CPU, CPU, NODE_CPU, HEAP),
      samples: anySamples(stacks),
    }),
    { minLength: 1, maxLength: 12 },
  ),
);
type Profiles = typeof anyProfiles extends fc.Arbitrary<infer T> ? T : never;

const MEASURES: Record<string, (stack: string[], service: string) => string[]> = {
  own: (stack, service) => [stack.findLast((name) => originOf(name, service) === "own")!],
  self: (stack) => stack.slice(-1),
  total: (stack) => [...new Set(stack)],
};

/** Returns the nanoseconds by function and service, and the total. */
function model(profiles: Profiles, measure: string): { values: Record<string, number>; total: number } {
  const samples = profiles
    .filter(({ minute, type }) => minute * MINUTE_MS < RANGE_MS && type !== HEAP)
    .flatMap(({ samples: own, ...rest }) =>
      own.map(([stack, value]) => ({ ...rest, stack, value: Number(value) })),
    );
  const totals = sums(samples.map(({ service, type, value }) => [`${service} ${type}`, value]));
  const counted = samples.filter(({ service, type }) => {
    const [cpu = 0, node = 0] = [totals[`${service} ${CPU}`], totals[`${service} ${NODE_CPU}`]];
    return type === (node > cpu ? NODE_CPU : CPU);
  });
  const values = counted.flatMap(({ service, type, stack, value }) =>
    MEASURES[measure]!(stack.split(";"), service).map(
      (name) => [`${name} ${service} ${type}`, value] as const,
    ),
  );
  return { values: sums(values), total: counted.reduce((sum, { value }) => sum + value, 0) };
}

describe("ListTopFunctions", () => {
  it("agrees with a slow model, however the profiles are stored", async () => {
    const property = fc.asyncProperty(
      anyProfiles,
      fc.constantFrom(...Object.keys(MEASURES)),
      async (given, measure) => {
        const { values, total } = model(given, measure);
        const profiles = given.map(({ minute, type, service, samples }, id) =>
          profile(id, minute, [type, service], samples),
        );
        for (const storage of STORAGES) {
          const client = clientOf(AnalysisService, await frontendOver(profiles, storage));
          const { functions, totalAmount } = await client.listTopFunctions({ ...RANGE, measure });
          const actual = functions.flatMap(({ name, services }) =>
            services.map(
              (one) =>
                [`${name} ${one.serviceName} ${one.profileTypeId}`, Math.round(one.amount * CORE)] as const,
            ),
          );
          expect(sums(actual)).toEqual(values);
          expect(Math.round(totalAmount * CORE)).toBe(total);
          expect(functions).toEqual(functions.toSorted((a, b) => b.amount - a.amount));
          for (const { name, owner, amount, services } of functions) {
            expect(services).toEqual(services.toSorted((a, b) => b.amount - a.amount));
            expect(amount).toBeCloseTo(
              services.reduce((sum, one) => sum + one.amount, 0),
              12,
            );
            expect(owner).toBe(originOf(name, services[0]!.serviceName));
          }
        }
      },
    );
    await fc.assert(property, { numRuns: costlyRuns(15) });
  }, 120_000);

  it.each(STORAGES)(
    "sums a heap over instances and averages it over time at level $level",
    async (storage) => {
      // One pod runs all the time, and another one half of the time. Each holds 1 GB.
      const minutesOf = (pod: string, count: number) =>
        Array.from({ length: count }, (_, i) =>
          profile(i, i, [HEAP, "shop", pod], [["main.run", 2n ** 30n]]).map((row) => ({
            ...row,
            durationMs: 0,
          })),
        );
      // One read must see two profiles of a pod to know their interval.
      const test = await frontendOver(
        [...minutesOf("a", 20), ...minutesOf("b", 10)],
        { ...storage, leafBytes: 2 ** 26 },
        PRICES,
      );
      expect(
        await clientOf(AnalysisService, test).listTopFunctions({ ...RANGE, profileTypeId: HEAP }),
      ).toMatchObject({
        unit: "bytes",
        functions: [
          {
            name: "main.run",
            amount: expect.closeTo(1.5 * 2 ** 30),
            monthlyCost: expect.closeTo(1.5 * 0.005 * 730),
          },
        ],
      });
    },
  );

  const fleet = Array.from({ length: 12 }, (_, i) =>
    profile(
      i,
      0,
      [CPU, `s${i}`],
      [
        ["main.run", BigInt(i * CORE)],
        ["main.price", BigInt(CORE)],
      ],
    ),
  );
  const fleetClient = async (settings = {}) =>
    clientOf(AnalysisService, await frontendOver(fleet, UNCOMPACTED, settings));

  it("limits the functions and their services, but not the totals", async () => {
    const response = await (await fleetClient(PRICES)).listTopFunctions({ ...RANGE, maxFunctions: 1 });
    expect(response).toMatchObject({
      unit: "cores",
      currency: "EUR",
      functionCount: 2,
      totalMonthlyCost: expect.closeTo(78 * 0.04 * 730),
      functions: [{ name: "main.run", amount: expect.closeTo(66), serviceCount: 11 }],
    });
    expect(response.functions[0]?.services.map(({ serviceName }) => serviceName).join(" ")).toBe(
      "s11 s10 s9 s8 s7 s6 s5 s4 s3 s2",
    );
  });

  it("searches, and shows no costs without a price", async () => {
    const response = await (await fleetClient()).listTopFunctions({ ...RANGE, search: "PRICE" });
    expect(response).toMatchObject({ functionCount: 1, functions: [{ name: "main.price" }], currency: "" });
    expect([response.totalMonthlyCost, response.functions[0]?.monthlyCost]).toEqual([undefined, undefined]);
  });

  it.each([
    { request: { search: "^main.(RUN|walk)$" }, want: ["main.run"] },
    { request: { search: "run|price" }, want: ["main.run", "main.price"] },
    { request: { functionNames: ["main.price", "main.r"], maxFunctions: 1 }, want: ["main.price"] },
  ])("lists $want for $request", async ({ request, want }) => {
    const response = await (await fleetClient()).listTopFunctions({ ...RANGE, ...request });
    expect(response).toMatchObject({
      functions: want.map((name) => ({ name })),
      totalAmount: expect.closeTo(78),
      coveredMs: RANGE_MS,
      samplingAmount: 0,
    });
  });

  it("does not average over the future", async () => {
    const end = BigInt(START_MS + 600 * MINUTE_MS);
    // The test's clock stands an hour after the start.
    expect((await (await fleetClient()).listTopFunctions({ ...RANGE, end })).totalAmount).toBeCloseTo(78 / 3);
  });

  it.each([
    { request: { measure: "mean" }, error: 'measure must be "own", "self", "total" or "library"' },
    { request: { maxFunctions: 10_001 }, error: "max_functions must be at most 10000" },
    { request: { search: "x".repeat(1025) }, error: "search is too long" },
    { request: { search: ".{999}".repeat(20) }, error: "the search is too complex" },
  ])("says that $error", async ({ request, error }) => {
    await expect((await fleetClient()).listTopFunctions({ ...RANGE, ...request })).rejects.toThrow(error);
  });
});
