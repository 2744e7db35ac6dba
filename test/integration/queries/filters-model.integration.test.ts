// Runs the real query frontend and backend over real blocks, and compares filtered results,
// function histories and lists of profiles with a slow model.
import { create } from "@bufbuild/protobuf";
import { functionIdentity } from "@hearth/analysis";
import { blockMetaToWire } from "@hearth/block";
import { senderOfHash } from "@hearth/profile";
import { InvokeRequestSchema } from "@hearth/proto/hearth/query/v1";
import { AnalysisService, ListedProfileSchema } from "@hearth/proto/hearth/v1";
import { ResponseLimit } from "@hearth/runtime";
import { costlyRuns, type RowSketch } from "@hearth/testing";
import { expect, it, jest } from "@jest/globals";
import fc from "fast-check";

import { leafRequestFromWire } from "../../../services/query-backend/src/validate-request.ts";
import {
  mergedOnce,
  mergedTo,
  runQueries,
  segment,
} from "../../../services/query-backend/test/support/query-blocks.ts";
import { encodeAnalysis } from "../../../services/query-frontend/src/merge/analysis-responses.ts";
import { clientOf, START_MS, testFrontend } from "../../../services/query-frontend/test/fakes.ts";
import { runTasksHere, withFindings } from "../findings/with-findings.ts";

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const HEAP = "memory:inuse_space:bytes:space:bytes";
const LENGTH_MS = 60_000;
/** The duration of every sketched profile. */
const INTERVAL_MS = 15_000;
const FIVE_MINUTE_LEVEL = 5;
const FILE = "/srv/main.go";

/** `a+b` is an inlined call, `main.b.func1` has the identity `main.b`, and `0x1f` has no symbol. */
const FRAMES = ["main.a", "main.b", "main.b.func1", "main.a+main.c", "main.ab", "sort.Sort", "0x1f"];
const NAMES = ["main.a", "main.b", "main.b.func1", "main.c", "sort.Sort", "app!0x1f", "main.absent"];

// Starting a thread for every scenario would take minutes, so all of them share one merger.
const shared = testFrontend();
runTasksHere(shared);
const { merger } = shared.frontend;
jest
  .spyOn(merger, "analysis")
  .mockImplementation(async (task, format) => encodeAnalysis(task, format, ResponseLimit.NONE));

const stack = fc.array(fc.constantFrom(...FRAMES), { maxLength: 4 }).map((all) => ["main.main", ...all]);
const sample = fc.tuple(
  stack.map((frames) => frames.join(";")),
  fc.bigInt(1n, 10n ** 9n),
  fc.nat(2),
);
const profile = fc.record({
  tick: fc.integer({ min: -1, max: 4 }),
  pod: fc.constantFrom("a", "b"),
  threads: fc.array(fc.array(sample, { minLength: 1, maxLength: 5 }), { minLength: 1, maxLength: 2 }),
});
const rarely = <T>(items: T[]): fc.Arbitrary<T[]> =>
  fc.oneof({ weight: 3, arbitrary: fc.constant<T[]>([]) }, fc.subarray(items, { maxLength: 2 }));
const anyScenario = fc.record({
  // A pod sends at most one profile per interval.
  profiles: fc.uniqueArray(profile, { minLength: 1, selector: ({ tick, pod }) => pod + tick }),
  type: fc.constantFrom(CPU, HEAP),
  level: fc.nat(2),
  leafBytes: fc.constantFrom(1, 2 ** 26),
  stepMs: fc.constantFrom(INTERVAL_MS, 2 * INTERVAL_MS),
  followed: fc.shuffledSubarray(NAMES, { minLength: 1 }),
  withFunctions: fc.oneof(rarely(NAMES), fc.subarray(NAMES, { minLength: 1, maxLength: 2 })),
  withoutFunctions: fc.subarray(NAMES, { maxLength: 2 }),
  spans: rarely([1, 2, 3]),
  ids: rarely([1, 2, 3]),
});
type Scenario = typeof anyScenario extends fc.Arbitrary<infer T> ? T : never;
const scenarios = anyScenario.map((drawn) => (drawn.type === HEAP ? withoutPauses(drawn) : drawn));

it("filtered totals agree with a slow model, however the profiles are stored", async () => {
  const property = fc.asyncProperty(scenarios, async (scenario) => {
    const { client, request } = await stored(scenario);
    const { recorded, kept } = model(scenario);

    const { total, functions } = await client.analyzeProfile(request);
    expect(total).toBe(sum(kept));
    const totals = new Map(functions.map((row) => [row.name, row.total]));
    for (const name of ["main.a", "main.b", "main.c", "sort.Sort"])
      expect(totals.get(name) ?? 0).toBe(sum(kept.filter(({ names }) => names.has(name))));

    // A profile without the functions or spans still counts toward the level.
    const { a } = await client.compareProfiles({ ...request, a: request, b: request });
    expect(a).toMatchObject({ total, profileCount: countProfiles(recorded) });
  });
  await fc.assert(property, { numRuns: costlyRuns(60) });
}, 120_000);

it("histories agree with a slow model, however the profiles are stored", async () => {
  const property = fc.asyncProperty(scenarios, async (scenario) => {
    const { client, request } = await stored(scenario);
    const { kept } = model(scenario);
    const stepMs = BigInt(scenario.stepMs);
    const historyOf = (name: string, samples: Sample[]) => ({
      name,
      total: sum(samples),
      points: levels(scenario, samples),
    });
    const whole = { startMs: START_MS, stepMs: scenario.stepMs, totalPoints: levels(scenario, kept) };

    expect(
      await client.getFunctionHistory({ ...request, stepMs, functionNames: scenario.followed }),
    ).toMatchObject({
      ...whole,
      functions: scenario.followed.map((name) =>
        historyOf(
          name,
          kept.filter(({ names }) => names.has(name)),
        ),
      ),
    });

    const top = Array.from(
      Map.groupBy(kept, ({ deepestOwn }) => deepestOwn),
      ([name, samples]) => historyOf(name, samples),
    ).sort((a, b) => b.total - a.total || (a.name < b.name ? -1 : 1));
    expect(await client.getFunctionHistory({ ...request, stepMs, maxFunctions: 3 })).toMatchObject({
      ...whole,
      functions: top.slice(0, 3),
    });
  });
  await fc.assert(property, { numRuns: costlyRuns(60) });
}, 120_000);

it("the largest profiles are listed, and each ID opens exactly its profile", async () => {
  const property = fc.asyncProperty(scenarios, async (scenario) => {
    const { client, request } = await stored(scenario);
    const expected = Array.from(
      Map.groupBy(model(scenario).kept, ({ id }) => id),
      ([id, samples]) => {
        const { timeMs, labels } = samples[0]!;
        const isOneThread = samples.every((other) => other.labels["thread"] === labels["thread"]);
        const { pod = "", thread = "" } = labels;
        return {
          profileId: profileId(id),
          profileTypeId: scenario.type,
          timeMs,
          value: sum(samples),
          labels: { service_name: "shop", pod, ...(isOneThread && { thread }) },
          summedCount: 1,
        };
      },
    ).sort((a, b) => b.value - a.value || a.timeMs - b.timeMs || a.profileId.localeCompare(b.profileId));

    const { profiles, profileCount } = await client.listProfiles({ ...request, maxProfiles: 3 });
    expect(profiles).toEqual(expected.slice(0, 3).map((fields) => create(ListedProfileSchema, fields)));
    expect(profileCount).toBe(expected.length);
    for (const { profileId: id, value } of profiles) {
      const filter = { ...request.filter, profileIds: [id] };
      expect((await client.analyzeProfile({ ...request, filter })).total).toBe(value);
    }
  });
  await fc.assert(property, { numRuns: costlyRuns(40) });
}, 120_000);

it("downsampling keeps the totals of functions, and each sum can still be opened", async () => {
  const property = fc.asyncProperty(scenarios, async (drawn) => {
    // A sum has no spans, and it takes the time of its last profile, which must be in the range.
    const profiles = drawn.profiles.map((one) => ({ ...one, tick: Math.min(one.tick, 3) }));
    const scenario = { ...drawn, profiles, level: 1, spans: [], ids: [] };
    const { client, request } = await stored(scenario, FIVE_MINUTE_LEVEL);
    const { kept } = model(scenario);

    const { functions } = await client.getFunctionHistory({ ...request, functionNames: NAMES });
    expect(functions.map(({ total }) => total)).toEqual(
      NAMES.map((name) => sum(kept.filter(({ names }) => names.has(name)))),
    );
    const listed = (await client.listProfiles(request)).profiles;
    expect(listed.reduce((total, { value }) => total + value, 0)).toBe(sum(kept));
    for (const { profileId: id, value } of listed) {
      const filter = { ...request.filter, profileIds: [id] };
      expect((await client.analyzeProfile({ ...request, filter })).total).toBe(value);
    }
  });
  await fc.assert(property, { numRuns: costlyRuns(25) });
}, 120_000);

/** A snapshot holds through a pause, unlike in the model. */
function withoutPauses(scenario: Scenario): Scenario {
  const profiles = [...Map.groupBy(scenario.profiles, ({ pod }) => pod).values()].flatMap((own) => {
    const first = Math.min(...own.map(({ tick }) => tick));
    return own.map((one, i) => ({ ...one, tick: first + i }));
  });
  return { ...scenario, profiles, ids: scenario.ids.slice(0, 1) };
}

function rowsOf({ profiles, type }: Scenario): RowSketch[][] {
  return profiles.map(({ tick, pod, threads }, i) =>
    threads.map((samples, thread) => ({
      id: i + 1,
      sender: senderOfHash(BigInt(pod.charCodeAt(0))),
      timeMs: START_MS + tick * INTERVAL_MS,
      labels: { __profile_type__: type, pod, service_name: "shop", thread: `t${thread}` },
      samples,
    })),
  );
}

/** Stores each profile in a segment, and the first profile twice. */
async function stored(scenario: Scenario, targetLevel = 0) {
  const { type, level, leafBytes, withFunctions, withoutFunctions, spans, ids } = scenario;
  const profiles = rowsOf(scenario);
  const merged = await mergedTo(level, [...profiles, profiles[0]!].map(segment));
  const blocks = targetLevel > 0 ? await mergedOnce(merged, targetLevel) : merged;
  const test = withFindings(testFrontend({}, { leafBytes }));
  test.metastore.blocks = [blocks.map(({ meta }) => blockMetaToWire(meta))];
  test.backend.handler = async (wire) => {
    const response = await runQueries(blocks, leafRequestFromWire(create(InvokeRequestSchema, wire)));
    return response.reports[0]!.report;
  };
  const spanIds = spans.map((span) => `0${span}`.padEnd(16, "0"));
  const request = {
    profileTypeId: type,
    start: BigInt(START_MS),
    end: BigInt(START_MS + LENGTH_MS),
    filter: { withFunctions, withoutFunctions, spanIds, profileIds: ids.map(profileId) },
  };
  const frontend = { ...test.frontend, merger, tenantSetting: async () => '["main."]' };
  return { client: clientOf(AnalysisService, { ...test, frontend }), request };
}

interface Sample extends Omit<RowSketch, "samples"> {
  readonly value: number;
  readonly span: number | undefined;
  /** The stored names and the identities of all frames. */
  readonly names: ReadonlySet<string>;
  readonly deepestOwn: string;
}

/** Returns the samples of the selected profiles, and those of them that pass the whole filter. */
function model(scenario: Scenario): { recorded: Sample[]; kept: Sample[] } {
  const { withFunctions, withoutFunctions, spans, ids } = scenario;
  const recorded = rowsOf(scenario)
    .flat()
    .filter(({ timeMs }) => timeMs >= START_MS && timeMs < START_MS + LENGTH_MS)
    .filter(({ id }) => ids.length === 0 || ids.includes(id))
    .flatMap(({ samples, ...row }) =>
      samples.map(([text, value, span]): Sample => {
        const frames = text.replaceAll("0x", "app!0x").split(/[;+]/u);
        const identities = frames.map((name) => functionIdentity(name, FILE));
        const deepestOwn = identities.findLast((name) => name.startsWith("main."))!;
        return { ...row, value: Number(value), span, names: new Set([...frames, ...identities]), deepestOwn };
      }),
    );
  const kept = recorded
    .filter(({ span }) => spans.length === 0 || spans.includes(span!))
    .filter(({ names }) => withFunctions.every((name) => names.has(name)))
    .filter(({ names }) => !withoutFunctions.some((name) => names.has(name)));
  return { recorded, kept };
}

function levels(scenario: Scenario, samples: readonly Sample[]): number[] {
  const { stepMs, type } = scenario;
  const { recorded } = model(scenario);
  return Array.from({ length: LENGTH_MS / stepMs }, (_, step) => {
    const isInStep = ({ timeMs }: Sample): boolean => Math.floor((timeMs - START_MS) / stepMs) === step;
    const count = countProfiles(recorded.filter(isInStep));
    return count === 0 ? -1 : sum(samples.filter(isInStep)) / (type === HEAP ? count : stepMs / 1000);
  });
}

function sum(samples: readonly Sample[]): number {
  return samples.reduce((total, { value }) => total + value, 0);
}

function countProfiles(samples: readonly Sample[]): number {
  return new Set(samples.map(({ id }) => id)).size;
}

function profileId(id: number): string {
  return `00000000-0000-0000-0000-${id.toString(16).padStart(12, "0")}`;
}
