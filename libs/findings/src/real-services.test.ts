import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";

import { describe, expect, it } from "@jest/globals";

import {
  analyzeProfile,
  functionIdentity,
  identifyWeightedTree,
  type ProfileAnalysis,
} from "@hearth/analysis";
import { compareProfiles, type Comparison } from "./index.ts";

interface StoredTree {
  readonly names: string[];
  readonly files: string[];
  readonly parent: number[];
  readonly name: number[];
  readonly self: number[];
}

/** The CPU time of eight services in milliseconds, recorded with the real SDKs, by framework. */
const SERVICES = JSON.parse(
  gunzipSync(readFileSync(new URL("../test/real-services.json.gz", import.meta.url))).toString(),
) as Record<string, StoredTree>;

function analyze(tree: StoredTree): ProfileAnalysis {
  return analyzeProfile(identifyWeightedTree(tree), { omitGraph: true });
}

/** The nodes of `a` must be the first nodes of `b`. */
function compare(a: StoredTree, b: StoredTree): Comparison {
  const sideOf = ({ self }: StoredTree) => ({
    profileCount: 1,
    coveredMs: 60_000,
    aggregates: [
      { labels: {}, instanceGroup: 0, startMs: 0, profileCount: 1, nodes: [...self.keys()], values: self },
    ],
  });
  const tree = { ...b, files: b.names.map(() => ""), line: b.parent.map(() => 0) };
  return compareProfiles(
    { tree, a: sideOf(a), b: sideOf(b), isGauge: false },
    { profileTypeId: "process_cpu:cpu:nanoseconds:cpu:nanoseconds", omitGraph: true },
  );
}

/** Removes the files, and gives every organization a name that no list contains. */
function disguised(tree: StoredTree): StoredTree {
  const names = tree.names.map((name) => name.replace(/^(?:org|io|com|dev|ch|github\.com)\//u, "$&x"));
  return { ...tree, names, files: [] };
}

/** Makes the hottest own function call a new library, which takes nine tenths of the new total. */
function withNewLibrary(tree: StoredTree, library: string, callees: readonly string[]): StoredTree {
  const { total, calls } = analyze(tree);
  const hottest = calls.find(({ caller }) => caller !== "")!.caller;
  const caller = tree.name.findIndex((name) => functionIdentity(tree.names[name]!, "") === hottest);
  return {
    names: [...tree.names, library, ...callees],
    files: [],
    parent: [...tree.parent, caller, ...callees.map(() => tree.parent.length)],
    name: [...tree.name, ...[library, ...callees].map((_, i) => tree.names.length + i)],
    self: [...tree.self, 0, ...callees.map(() => (9 * total) / callees.length)],
  };
}

describe("real services", () => {
  it.each([
    ["chi", "files", ["github.com/acme/orders/internal/", "main."], 0.92, "main.decode"],
    ["gin", "files", ["example.com/transit/internal/"], 0.86, "(*Tracker).snap"],
    ["fastify", "files", ["./lib/"], 0.56, "orders.js:price"],
    ["express", "files", ["./src/"], 0.33, "related.js:relatedArticles"],
    ["flask", "files", ["/app/"], 0.88, "orders.py:validate"],
    ["django", "files", ["/opt/releases/app/django/"], 0.93, "sla.py:deadline"],
    ["javalin", "position", ["com.acme."], 0.76, "App.validate"],
    ["spring", "position", ["dev.larkbank."], 0.42, "ForecastService.simulate"],
  ])("%s has its own code found by %s", (service, rule, inferredPrefixes, share, hottest) => {
    const { ownCode, calls, total } = analyze(SERVICES[service]!);
    const own = calls.filter(({ caller }) => caller !== "");
    expect(ownCode).toMatchObject({ rule, inferredPrefixes });
    expect(own.reduce((sum, { value }) => sum + value, 0) / total).toBeCloseTo(share, 1);
    expect(own[0]!.caller.slice(-hottest.length)).toBe(hottest);
  });

  const PACKAGES = ["io", "net", "math", "text", "time"];
  const GO = ["new.io/lib.Run", PACKAGES.map((name) => `${name}.F`)] as const;
  const JAVA = ["org/fresh/Lib.run", PACKAGES.map((name) => `java/${name}/A.f`)] as const;

  it.each([
    ["chi", ["github.com/xacme/orders/internal/", "main."], ...GO],
    ["gin", ["example.com/transit/internal/"], ...GO],
    ["javalin", ["com.xacme."], ...JAVA],
    ["spring", ["dev.xlarkbank."], ...JAVA],
  ])(
    "%s needs neither files nor known names, even with a costly new library",
    (service, guess, library, callees) => {
      const tree = disguised(SERVICES[service]!);
      expect(analyze(tree).ownCode).toMatchObject({ rule: "position", inferredPrefixes: guess });
      expect(compare(tree, withNewLibrary(tree, library, callees)).ownCode.inferredPrefixes).toEqual(guess);
    },
  );

  it.each(Object.keys(SERVICES))("%s has identities that are their own identities", (service) => {
    const { names, files } = SERVICES[service]!;
    const identities = names.map((name, i) => functionIdentity(name, files[i]!));
    expect(identities.map((identity) => functionIdentity(identity, ""))).toEqual(identities);
    expect(identities.filter((identity) => /:\d+$|L#\d|\.func\d|lambda\$.*\d$/u.test(identity))).toEqual([]);
  });
});
