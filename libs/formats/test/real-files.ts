import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import type { ParsedProfile } from "../src/parsed/parsed-profile.ts";

const FOLDER = join(import.meta.dirname, "..", "..", "..", "test", "fixtures", "profiles");

/** Lists the real profiles whose names match. Names do not include the `.gz` extension. */
export function realFileNames(pattern: RegExp): string[] {
  const files = readdirSync(join(FOLDER, "files")).filter((name) => name.endsWith(".gz"));
  return files.map((name) => name.slice(0, -".gz".length)).filter((name) => pattern.test(name));
}

export function realFile(name: string): Buffer {
  return gunzipSync(readFileSync(join(FOLDER, "files", `${name}.gz`)));
}

/** Returns the result that an independent reader computed for a real profile. */
export function expectedText(name: string, extension: "json" | "tsv" = "json"): string {
  return gunzipSync(readFileSync(join(FOLDER, "expected", `${name}.${extension}.gz`))).toString();
}

/** Sums the unscaled values of one sample type by stack. Keys look like `root;caller;leaf`. */
export function stacksOf(profiles: Iterable<ParsedProfile>, sampleType = 0): Map<string, number> {
  const stacks = new Map<string, number>();
  for (const { tree, samples } of profiles) {
    for (const [sample, node] of samples.stack.entries()) {
      const stack = tree.namesOf(node).join(";");
      stacks.set(stack, (stacks.get(stack) ?? 0) + samples.values[sampleType]![sample]!);
    }
  }
  return stacks;
}

/** Computes the `stacksSha256` field of the expected results. */
export function hashStacks(stacks: ReadonlyMap<string, number | bigint | string>): string {
  const lines = [...stacks.keys()].sort().map((stack) => `${stack} ${stacks.get(stack)}\n`);
  return createHash("sha256").update(lines.join("")).digest("hex");
}
