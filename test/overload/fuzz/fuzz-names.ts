/** Feeds crafted function and file names to the code that takes them apart. */
import { create } from "@bufbuild/protobuf";
import { functionIdentity, parseFunctionName, sourceFileOf } from "@hearth/analysis";
import { ProfileSchema } from "@hearth/proto/google/v1";
import { seededRandom, systemClock, type Random } from "@hearth/runtime";

import { findOrigins } from "../../../libs/analysis/src/names/own-code.ts";
import { normalizeClassName } from "../../../libs/formats/src/parsers/jfr/method-names.ts";
import { profileToDot } from "../../../libs/formats/src/output/dot/dot-text.ts";
import { shortFunctionName } from "../../../libs/formats/src/output/dot/label-text.ts";
import { candidateLocations } from "../../../services/addons/tenant-api/src/vcs/source-location.ts";

/** The pieces of syntax that the parsers look for. */
const TOKENS = [
  ...String.raw`a A 1 _ - / . : :: ! ( ) < > [ ] { } * & $ $$ @ | " \ \" ; = ~ % -> [...] 0x 0x1f .so .so.1 .go .js
    .py .java :12 |lm: |ns: |ct: |fn: JS: node: <frozen <internal: <locals> operator /v2 .func1 _[j] _[k]
    node_modules/ /pkg/mod/ @v1 /go1.2 /src/ $$Lambda lambda$ $1 block <> b__1 {closure} releases/ gems/ 1.2 libzstd-jni- github.com/ é 😀`.split(
    /\s+/u,
  ),
  ..." , |, - , as , const,\n,\r,\0,\uD800,(anonymous namespace)::".split(","),
];
const LENGTHS = [30, 590, 1000, 20_000];
const MAX_FAILURES = 5;
/** The time per character of a quadratic parser grows with the name, and soon exceeds this. */
const MAX_NANOS_PER_CHARACTER = 1000;
const TIMING_ATTEMPTS = 20;
const MAX_DOT_LENGTH = 20_000;

/** Each parser returns what is wrong with its result, if anything. */
const PARSERS: Record<string, (name: string, file: string) => string | undefined> = {
  parseFunctionName(name, file) {
    const parsed = parseFunctionName(name, file);
    return grown([parsed.package, parsed.file, parsed.short, ...parsed.forms], name.length + file.length);
  },
  functionIdentity(name, file) {
    const identity = functionIdentity(name, file);
    if (functionIdentity(identity, file) !== identity) return "the identity has another identity";
    // A bare `$$Lambda` gains the `_` that replaces the address in its other spellings.
    const markCount = name.split("$$Lambda").length - 1;
    return grown([identity, sourceFileOf(name, file)], name.length + file.length + markCount);
  },
  findOrigins(name, file) {
    const tree = {
      names: ["total", name],
      files: ["", file],
      parent: Int32Array.of(-1, 0),
      name: Int32Array.of(0, 1),
      self: Float64Array.of(0, 1),
    };
    return grown(
      findOrigins(tree, { prefixes: ["/app/"] }).ownCode.inferredPrefixes,
      name.length + file.length,
    );
  },
  shortFunctionName: (name) => grown([shortFunctionName(name)], name.length),
  normalizeClassName: (name) => grown([normalizeClassName(name)], name.length),
  candidateLocations(functionName, file) {
    const source = { localPath: file.slice(0, 1024), rootPath: "", functionName };
    const paths = candidateLocations({ repository: "a/b", ref: "c" }, source).map(({ path }) => path);
    return grown(paths, functionName.length + file.length);
  },
  profileToDot(name, file) {
    const dot = drawn(name, file);
    if (dot.length > MAX_DOT_LENGTH) return `the graph has ${dot.length} characters`;
    return withoutStrings(dot) === PLAIN_GRAPH ? undefined : "a name changed the structure of the graph";
  },
};

const PLAIN_GRAPH = withoutStrings(drawn("a", "b"));

export const NAME_PARSERS = Object.keys(PARSERS);

/**
 * Checks that a parser does not throw, and that its output is no larger than its input.
 *
 * @param isTimed - whether to check that the time is linear too, which needs a quiet machine.
 * @returns the failures, each with its input.
 */
export function fuzzNames(
  parser: string,
  { seed, count, isTimed }: { readonly seed: number; readonly count: number; readonly isTimed: boolean },
): string[] {
  const random = seededRandom(seed);
  const failures: string[] = [];
  for (let index = 0; index < count && failures.length < MAX_FAILURES; index++) {
    const name = craftName(random);
    const file = random.next() < 0.5 ? "" : craftName(random);
    const run = (): string | undefined => PARSERS[parser]!(name, file);
    let problem: string | undefined;
    try {
      problem = run() ?? (isTimed ? slowness(run, name.length + file.length) : undefined);
    } catch (error) {
      problem = String(error);
    }
    const input = JSON.stringify([name.slice(0, 80), file.slice(0, 80)]);
    if (problem) failures.push(`${parser}: ${problem}: seed=${seed} index=${index} input=${input}`);
  }
  return failures;
}

/** Repeats a short piece between a random start and end, which is what makes patterns backtrack. */
function craftName(random: Random): string {
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random.next() * items.length)]!;
  const piece = (maxTokens: number): string =>
    Array.from({ length: Math.floor(random.next() * (maxTokens + 1)) }, () => pick(TOKENS)).join("");
  if (random.next() < 0.2)
    return `|lm:${Array.from({ length: 6 }, () => pick(["|lm:", "|ns:", "|ct:", "|fn:"])).join("")}`;
  const repeated = piece(3) || "a/";
  return piece(3) + repeated.repeat(pick(LENGTHS) / repeated.length) + piece(3);
}

function grown(outputs: readonly string[], inputLength: number): string | undefined {
  // Parsers may add short constants, such as `(anonymous)` or `src/main/java/`.
  const longest = outputs.find((text) => text.length > inputLength + 32);
  return longest && `${inputLength} characters grew to ${longest.length}`;
}

/** Takes the best of several attempts, in case the process was interrupted. */
function slowness(run: () => unknown, length: number): string | undefined {
  let nanos = Infinity;
  for (let attempt = 0; attempt < TIMING_ATTEMPTS && nanos > MAX_NANOS_PER_CHARACTER; attempt++) {
    const startMs = systemClock.monotonicMs();
    run();
    nanos = Math.min(nanos, ((systemClock.monotonicMs() - startMs) * 1e6) / Math.max(length, 500));
  }
  return nanos > MAX_NANOS_PER_CHARACTER ? `${Math.round(nanos)} ns per character` : undefined;
}

/** Draws a call between two frames, with the crafted texts in every field that holds a string. */
function drawn(name: string, file: string): string {
  const profile = create(ProfileSchema, {
    stringTable: ["", name || "a", file || "b"],
    sampleType: [{ type: 1n, unit: 2n }],
    mapping: [{ id: 1n, filename: 2n, buildId: 1n }],
    function: [{ id: 1n, name: 1n, filename: 2n }],
    location: [
      { id: 1n, mappingId: 1n, address: 1n, line: [{ functionId: 1n, line: 1n }] },
      { id: 2n, mappingId: 1n, address: 2n },
    ],
    sample: [{ locationId: [1n, 2n], value: [1n] }],
  });
  return profileToDot(profile, 10);
}

/** The legend has no tooltip if the binary's name is empty, so tooltips are left out. */
function withoutStrings(dot: string): string {
  return dot.replaceAll(/"(?:[^"\\\p{Cc}]|\\["\\nl])*"/gu, "S").replaceAll(" tooltip=S", "");
}
