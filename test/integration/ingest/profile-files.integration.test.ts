// A file must look the same whether it is sent to `/ingest`, uploaded as an ad hoc profile or
// opened in the browser. libs/formats/README.md lists the deliberate differences.
import { join } from "node:path";
import { gzipSync } from "node:zlib";

import { exactToBigInt } from "@hearth/columns";
import { detectFormat } from "@hearth/formats";
import type * as LocalFiles from "@hearth/formats/local-file";
import { FORMATS } from "@hearth/formats/table";
import { labelValue } from "@hearth/labels";
import { stringAt } from "@hearth/symbols";
import { buildPprof, type PprofSketch, type SampleSketch } from "@hearth/testing";
import { beforeAll, describe, expect, it } from "@jest/globals";
import { build, stop } from "esbuild";

import { realFile, realFileNames } from "../../../libs/formats/test/real-files.ts";
import { profileNames } from "../../../services/distributor/src/prepare/prepare-profiles.ts";
import { testBench } from "../../../services/distributor/test/support/fakes.ts";
import { upload } from "../../../services/distributor/test/support/upload.ts";
import { CallTable } from "../../../services/query-backend/src/leaf/call-table.ts";
import { readFile as readAdHoc, treeOf } from "../../../services/addons/tenant-api/src/ad-hoc/read-file.ts";

/** The values by stack, for one sample type. A stack looks like `root;caller;leaf`. */
type Stacks = Record<string, number>;

describe("a real file", () => {
  const isRejected = /first-second|ap44-killed/u;

  it.each(realFileNames(/^(?!upload-|perf-|ap44-empty)/u).filter((name) => !isRejected.test(name)))(
    "has the same stacks on every path: %s",
    async (name) => {
      const file = realFile(name);
      const stored = await ingested(file);
      expect(stored).not.toEqual([]);
      expect(await inBrowser(file)).toEqual(stored);
      expect(adHoc(file)).toEqual(stored);
    },
  );

  it.each(realFileNames(/^perf-/u))("differs only in the raw stacks of ad hoc profiles: %s", async (name) => {
    const file = realFile(name);
    const stored = await ingested(file);
    // One file has mangled names, so the reader gets a demangler, as it does in the command.
    expect(await inBrowser(file, { demangle: profileNames.demangler() })).toEqual(stored);
    const counts = adHoc(file).map(totalOf);
    expect(counts).not.toEqual([]);
    expect(stored.map(totalOf)).toEqual(expect.arrayContaining(counts));
  });

  it.each(realFileNames(isRejected))("is rejected on every path: %s", async (name) => {
    await expectRejection(realFile(name), /^jfr: /u);
  });

  it.each([
    ["upload-go-heap.body", "alloc_space"],
    ["upload-java-agent.body", "cpu"],
    ["upload-python-push.body", "cpu"],
  ])("may be the body of a request in the browser: %s", async (name, type) => {
    const { profiles } = await browser.readFile(new Blob([Uint8Array.from(realFile(name))]));
    expect(profiles.map((profile) => profile.type)).toContain(type);
  });
});

describe("a profile that needs repairs", () => {
  const deep = (from: number, to: number): string[] =>
    Array.from({ length: to - from }, (_, index) => `f${to - 1 - index}`);
  const goMain = { name: "main", file: "main.go" };

  it.each<[string, Uint8Array, Stacks]>([
    ["Go's type arguments", cpu([["Map[go.shape.int]", goMain], 1]), { "main;Map": 1 }],
    ["a generated Java class", cpu([["$Proxy7.pay"], 1]), { "$Proxy_.pay": 1 }],
    ["a function with only a file", cpu([[{ name: "", file: "a.rb" }], 1]), { "a.rb": 1 }],
    ["a function with only an address", cpu([[{ name: "", address: 255 }], 1]), { "unknown!0xff": 1 }],
    ["a function with nothing", cpu([["", "main"], 1]), { "main;[unknown]": 1 }],
    ["a sample without a stack", cpu([[], 5], [["main"], 1]), { main: 1 }],
    ["negative values", cpu([["a"], 5], [["a"], -2], [["b"], 1], [["b"], -4]), { a: 3 }],
    [
      "a truncated Go stack",
      cpu([[...deep(0, 63), goMain], 1], [deep(3, 67), 2]),
      {
        [["main", ...deep(0, 63).reverse()].join(";")]: 1,
        [["main", ...deep(0, 67).reverse()].join(";")]: 2,
      },
    ],
  ])("gets the same ones on every path: %s", async (_name, file, want) => {
    expect([await ingested(file), adHoc(file), await inBrowser(file)]).toEqual([[want], [want], [want]]);
  });

  it("gets demangled names on the server", async () => {
    const file = cpu([["_ZN4shop5priceEv"], 1], [["_ZN4shop5priceEi"], 2]);
    expect([await ingested(file), adHoc(file)]).toEqual([[{ "shop::price": 3 }], [{ "shop::price": 3 }]]);
  });

  it("keeps its stacks if the browser exports it from the server", async () => {
    const file = new Blob([Uint8Array.from(cpu([[...deep(0, 63), goMain], 1], [deep(3, 67), 2]))]);
    const { tree } = (await browser.readFile(file, { isQueryResult: true })).profiles[0]!;
    expect(tree.parent).toHaveLength(1 + 64 + 64);
  });
});

describe("a bad file", () => {
  const valid = Buffer.from(cpu([["mark"], 1]));
  const sketch: PprofSketch = {
    sampleTypes: [["cpu", "count"]],
    samples: [{ stack: ["a"], values: [1, 2] }],
  };

  it.each<[string, Uint8Array, RegExp]>([
    ["a log", Buffer.from("2026-01-05 10:00:01 listening on 8080\n".repeat(2)), /looks like a log/u],
    ["a differential profile", Buffer.from("a;b 1 2\n"), /two counts/u],
    ["binary data", Uint8Array.of(255, 0, 7, 7), /looks like binary data/u],
    ["invalid JSON", Buffer.from('{"$schema":"","profiles":[{'), /^speedscope: /u],
    ["truncated pprof", Buffer.concat([valid, Uint8Array.of(0x12, 9)]), /may be truncated/u],
    ["pprof with too many values", buildPprof(sketch), /one value for each type/u],
    ["pprof with a repeated ID", Buffer.concat([valid, Uint8Array.of(0x2a, 2, 8, 1)]), /several functions/u],
    ["pprof with an invalid index", Buffer.concat([valid, Uint8Array.of(0x38, 99)]), /out of range/u],
    ["pprof with a name that is not UTF-8", valid.with(valid.indexOf("mark"), 0xff), /not valid UTF-8/u],
    ["gzip inside gzip", gzipSync(gzipSync(valid)), /compressed twice/u],
    ["truncated gzip", gzipSync(valid).subarray(0, -9), /gzip/u],
  ])("is rejected on every path: %s", async (_name, file, message) => {
    await expectRejection(file, message);
  });
});

async function expectRejection(file: Uint8Array, message: RegExp): Promise<void> {
  await expect(ingested(file)).rejects.toThrow(message);
  expect(() => adHoc(file)).toThrow(message);
  await expect(inBrowser(file)).rejects.toThrow(message);
}

function totalOf(stacks: Stacks): number {
  return Object.values(stacks).reduce((sum, value) => sum + value, 0);
}

function cpu(...samples: (readonly [SampleSketch["stack"], number])[]): Uint8Array {
  return buildPprof({
    sampleTypes: [["cpu", "nanoseconds"]],
    samples: samples.map(([stack, value]) => ({ stack, values: [value] })),
  });
}

/** Returns what a distributor sends to the segment writer, under the names that queries show. */
async function ingested(file: Uint8Array): Promise<Stacks[]> {
  const bench = testBench({ limits: LIMITS });
  // Files that are only viewed keep their plain counts, and `sampleRate=0` asks for the same.
  const sampleRate = FORMATS[detectFormat(file) ?? "pprof"].statesUnits === "never" ? "0" : "";
  const response = await upload(bench, { body: file, query: { format: "", sampleRate } });
  if (response.statusCode !== 200) throw new Error(response.json<{ message: string }>().message);
  const byType: Record<string, Stacks> = {};
  for (const { series, rows, samples, symbols } of bench.writer.columns) {
    const table = new CallTable(0);
    const nodeOf = table.merge(symbols);
    const { parent, frame, frames } = table.view();
    const paths = pathsOf({ parent, name: frame }, (at) => stringAt(frames.strings, frames.name[at]!));
    for (let row = 0; row < rows.count; row++) {
      const stacks = (byType[labelValue(series[rows.series[row]!]!.labels, "__profile_type__")] ??= {});
      for (let at = rows.firstSample[row]!; at < rows.firstSample[row + 1]!; at++) {
        const path = paths[nodeOf[samples.stacktrace[at]!]!]!;
        stacks[path] = (stacks[path] ?? 0) + Number(exactToBigInt(samples.value, at));
      }
    }
  }
  return comparable(Object.values(byType));
}

/** The tenant's limits are among the deliberate differences. */
const LIMITS = { rejectOlderThanMs: 0, rejectNewerThanMs: 0, maxProfileStacktraceDepth: 0 };

function adHoc(bytes: Uint8Array): Stacks[] {
  const trees = Array.from(readAdHoc({ name: "file", bytes }).values(), (profile) => treeOf(profile, 0));
  return comparable(
    trees.map((tree) => {
      const paths = pathsOf(tree, (name) => stringAt(tree.names, name));
      return Object.fromEntries(paths.map((path, node) => [path, Number(exactToBigInt(tree.self, node))]));
    }),
  );
}

async function inBrowser(bytes: Uint8Array, options?: LocalFiles.FileOptions): Promise<Stacks[]> {
  const { profiles } = await browser.readFile(new Blob([Uint8Array.from(bytes)]), options);
  return comparable(
    profiles.map(({ tree }) => {
      // The browser keeps functions of the same name apart if their files differ.
      const stacks: Stacks = {};
      for (const [node, path] of pathsOf(tree, (name) => tree.names[name]!).entries())
        stacks[path] = (stacks[path] ?? 0) + tree.self[node]!;
      return stacks;
    }),
  );
}

/** The UI's reader as it is bundled for browsers, and without access to Node's `Buffer`. */
let browser: typeof LocalFiles;

beforeAll(async () => {
  const entryPoints = [join(import.meta.dirname, "../../../libs/formats/src/local-file/read-file.ts")];
  const { outputFiles } = await build({ entryPoints, bundle: true, write: false, globalName: "bundle" });
  await stop();
  // oxlint-disable-next-line typescript/no-implied-eval -- the code is our own bundle
  browser = new Function("Buffer", `${outputFiles[0]!.text}; return bundle;`)(undefined);
});

function pathsOf(
  { parent, name }: { readonly parent: ArrayLike<number>; readonly name: ArrayLike<number> },
  textOf: (name: number) => string,
): string[] {
  const paths = [""];
  for (let node = 1; node < parent.length; node++)
    paths.push((parent[node] === 0 ? "" : `${paths[parent[node]!]};`) + textOf(name[node]!));
  return paths;
}

/** Drops what no flame graph shows, and sorts the types, which each path names in its own way. */
function comparable(types: readonly Stacks[]): Stacks[] {
  const shown = types.map((stacks) =>
    Object.entries(stacks)
      .filter(([path, value]) => path !== "" && value !== 0)
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  );
  return shown
    .filter((entries) => entries.length > 0)
    .map((entries) => ({ entries, key: entries.join() }))
    .sort((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ entries }) => Object.fromEntries(entries));
}
