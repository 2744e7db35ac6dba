import { AnalysisService, type GetLineCostsResponse } from "@hearth/proto/hearth/v1";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { costlyRuns, type RowSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { clientOf, START_MS } from "../../../services/query-frontend/test/fakes.ts";
import { anySamples, CPU, frontendOver, STORAGES, sums, UNCOMPACTED } from "./stored-profiles.ts";

const SELECTION = { profileTypeId: CPU, start: BigInt(START_MS - 1), end: BigInt(START_MS + 60 * MINUTE_MS) };

/** A closure has its container's identity. Few names and lines make recursion common. */
const NAMES = ["main.price", "main.price.func1", "main.load", "regexp.Compile"];
const identityOf = (name: string): string => name.replace(".func1", "");
const anyFrame = fc
  .tuple(
    fc.constantFrom(...NAMES),
    fc.constantFrom("a.go", "a.go", "b.go"),
    fc.constantFrom(0, 9, 10),
    fc.constantFrom(";", ";", "+"),
  )
  .map(([name, file, line, joint]) => `${name} at ${file}:${line}${joint}`);
const anyStack = fc
  .array(anyFrame, { minLength: 1, maxLength: 6 })
  .map((frames) => frames.join("").slice(0, -1));

const anyProfiles = fc
  .array(anyStack, { minLength: 1, maxLength: 5 })
  .chain((stacks) =>
    fc.array(
      fc.record({ minute: fc.nat(20), version: fc.constantFrom("1", "1", "2"), samples: anySamples(stacks) }),
      { minLength: 1, maxLength: 8 },
    ),
  );

function profile(
  id: number,
  minute: number,
  labels: RowSketch["labels"],
  samples: RowSketch["samples"],
): RowSketch[] {
  const all = Object.entries({ __profile_type__: CPU, service_name: "shop", ...labels }).sort(([a], [b]) =>
    a < b ? -1 : 1,
  );
  return [{ id, timeMs: START_MS + minute * MINUTE_MS, labels: Object.fromEntries(all), samples }];
}

async function lineCosts(
  profiles: readonly RowSketch[][],
  functionName: string,
): Promise<GetLineCostsResponse> {
  const client = clientOf(AnalysisService, await frontendOver(profiles, UNCOMPACTED));
  return client.getLineCosts({ ...SELECTION, functionName });
}

/** Lists what one stack counts toward, each at most once. */
function modelKeys(stack: string, functionName: string): string[] {
  const frames = stack.split(/[;+]/u).map((frame) => frame.split(" at ") as [string, string]);
  const keys = frames.flatMap(([name, line], i) => {
    if (name !== functionName && identityOf(name) !== functionName) return [];
    const callee = frames[i + 1];
    return ["function", `${line} total`, callee ? `${line} calls ${identityOf(callee[0])}` : `${line} self`];
  });
  return [...new Set(keys), "profile"];
}

function flattened({ versions }: GetLineCostsResponse): Record<string, number> {
  return sums(
    versions.flatMap(({ version, functionTotal, profileTotal, lines }) =>
      [
        ["function", functionTotal] as const,
        ["profile", profileTotal] as const,
        ...lines.flatMap(({ file, line, self, total, callees }) => [
          [`${file}:${line} self`, self] as const,
          [`${file}:${line} total`, total] as const,
          ...callees.map((callee) => [`${file}:${line} calls ${callee.name}`, callee.total] as const),
        ]),
      ].map(([key, value]) => [`${version} ${key}`, value] as const),
    ),
  );
}

describe("GetLineCosts", () => {
  it("agrees with a slow model, however the profiles are stored", async () => {
    const anyDropped = fc.subarray(["regexp.Compile"]);
    const property = fc.asyncProperty(
      anyProfiles,
      fc.constantFrom(...NAMES),
      anyDropped,
      async (given, functionName, withoutFunctions) => {
        const all = sums(
          given.flatMap(({ version, samples }) =>
            samples
              .filter(([stack]) => !withoutFunctions.some((name) => stack.includes(name)))
              .flatMap(([stack, value]) =>
                modelKeys(stack, functionName).map((key) => [`${version} ${key}`, Number(value)] as const),
              ),
          ),
        );
        const expected = sums(Object.entries(all).filter(([key]) => `${key[0]} function` in all));
        const profiles = given.map(({ minute, version, samples }, id) =>
          profile(id, minute, { version }, samples),
        );
        for (const storage of STORAGES) {
          const client = clientOf(AnalysisService, await frontendOver(profiles, storage));
          const costs = await client.getLineCosts({
            ...SELECTION,
            functionName,
            filter: { withoutFunctions },
          });
          expect(flattened(costs)).toEqual(expected);
        }
      },
    );
    await fc.assert(property, { numRuns: costlyRuns(15) });
  }, 120_000);

  it("derives Java's files, and looks through generated frames for the callee", async () => {
    const caller = "com/acme/App$Cart.price at :40";
    const lambda = "com/acme/App$$Lambda$7.0x00007f70dd001400.run at :0";
    const samples = [
      [`${caller};${lambda};com/acme/App.lambda$price$1 at :41`, 5n],
      [`${caller};${lambda}`, 2n],
    ] as const;
    const { versions } = await lineCosts([profile(0, 0, {}, samples)], "com/acme/App$Cart.price");
    expect(versions[0]?.lines).toMatchObject([
      {
        file: "com/acme/App.java",
        line: 40,
        self: 2,
        total: 7,
        callees: [{ name: "com/acme/App.lambda$price", total: 5 }],
      },
    ]);
  });

  it("sorts lines by file and number, and callees by value", async () => {
    const samples = [
      ["f at b.c:1", 1n],
      ["f at a.c:10;g", 1n],
      ["f at a.c:10;h", 2n],
      ["f at a.c:9", 1n],
    ] as const;
    expect((await lineCosts([profile(0, 0, {}, samples)], "f")).versions[0]?.lines).toMatchObject([
      { file: "a.c", line: 9 },
      { file: "a.c", line: 10, callees: [{ name: "h" }, { name: "g" }] },
      { file: "b.c", line: 1 },
    ]);
  });

  it.each([
    { name: "the last to appear", minutes: { b: [0, 1, 2], a: [5, 6] }, order: ["a", "b"] },
    { name: "a canary that was removed", minutes: { b: [0, 1, 2, 9], a: [5, 6] }, order: ["a", "b"] },
    {
      name: "the highest of those already running",
      minutes: { "1.10": [0, 1], "1.9": [0.5, 1.5] },
      order: ["1.10", "1.9"],
    },
  ])("takes $name as the newest version", async ({ minutes, order }) => {
    const profiles = Object.entries(minutes).flatMap(([version, own]) =>
      own.map((minute: number) => profile(2 * minute, minute, { version }, [["f", 1n]])),
    );
    expect((await lineCosts(profiles, "f")).versions.map(({ version }) => version)).toEqual(order);
  });

  it("tells releases apart by their commit if the version stays the same", async () => {
    const source = { service_repository: "https://example.com/shop", service_root_path: "api", version: "1" };
    const profiles = ["c0", "c1"].map((ref, i) =>
      profile(i, 9 * i, { ...source, service_git_ref: ref }, [["f", 1n]]),
    );
    expect(await lineCosts(profiles, "f")).toMatchObject({
      versionLabel: "service_git_ref",
      versions: ["c1", "c0"].map((gitRef) => ({
        version: gitRef,
        gitRef,
        repository: source.service_repository,
        rootPath: "api",
      })),
    });
  });

  it("returns the 50 newest of many versions", async () => {
    const profiles = Array.from({ length: 110 }, (_, i) =>
      profile(i, i / 2, { version: `v${i}` }, [["f", 1n]]),
    );
    const { versions, versionCount } = await lineCosts(profiles, "f");
    expect([versionCount, versions.length, versions[0]?.version]).toEqual([110, 50, "v109"]);
  });

  it("needs a function", async () => {
    await expect(lineCosts([profile(0, 0, {}, [["f", 1n]])], "")).rejects.toThrow(
      "function_name is required",
    );
  });
});
