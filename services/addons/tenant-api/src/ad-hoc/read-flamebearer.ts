import { InvalidArgumentError } from "@hearth/errors";
import { WORD } from "@hearth/columns";
import { jsonMemoryProblem } from "@hearth/formats";
import { type Tree, TreeBuilder } from "@hearth/tree";
import * as z from "zod";

/** The limit is low, because parsed JSON takes many times the memory of its text. */
const MAX_JSON_BYTES = 8 * 2 ** 20;
/**
 * Each level (row) of the graph is a flat list with four numbers per bar: the gap after the
 * previous bar, the total, the self value, and the index of the name.
 */
const VALUES_PER_BAR = 4;

// `z.array` would create an error object for each of possibly millions of invalid elements.
const listOf = <T>(isValid: (item: unknown) => boolean) =>
  z.custom<T[]>((list) => Array.isArray(list) && list.every(isValid));

const schema = z.object({
  flamebearer: z.object({
    names: listOf<string>((name) => typeof name === "string"),
    levels: listOf<number[]>(
      (level) =>
        Array.isArray(level) &&
        level.length % VALUES_PER_BAR === 0 &&
        level.every((value) => Number.isInteger(value) && value >= 0),
    ),
  }),
  metadata: z.object({
    format: z.literal("single").optional(),
    name: z.string().default(""),
    units: z.string().default(""),
  }),
});

/**
 * Recognizes the JSON that `/pyroscope/render` returns and Grafana's Profiles Drilldown exports.
 */
export function isFlamebearer(bytes: Uint8Array): boolean {
  return /^\s*\{.*"flamebearer"\s*:/su.test(new TextDecoder().decode(bytes.subarray(0, 4096)));
}

export function readFlamebearer(bytes: Uint8Array): { name: string; unit: string; tree: Tree } {
  const { flamebearer, metadata } = parse(bytes);
  const tree = new TreeBuilder();
  const names = flamebearer.names.map((name) => tree.name(name));
  let parents = [{ node: 0, end: Infinity }];
  // Level 0 holds only the root.
  for (const level of flamebearer.levels.slice(1)) {
    const bars = [];
    for (let at = 0, parent = 0, end = 0; at < level.length; at += VALUES_PER_BAR) {
      const [offset = 0, total = 0, self = 0, name = 0] = level.slice(at, at + VALUES_PER_BAR);
      const start = end + offset;
      end = start + total;
      if (total === 0) continue;
      while ((parents[parent]?.end ?? Infinity) <= start) parent++;
      const [caller, callee] = [parents[parent], names[name]];
      if (caller === undefined || callee === undefined) throw malformed();
      const node = tree.child(caller.node, callee);
      tree.addSelf(node, self % WORD, Math.floor(self / WORD));
      bars.push({ node, end });
    }
    parents = bars;
  }
  return { name: metadata.name, unit: metadata.units, tree: tree.build() };
}

function parse(bytes: Uint8Array): z.infer<typeof schema> {
  if (bytes.length > MAX_JSON_BYTES) throw malformed();
  const problem = jsonMemoryProblem(bytes);
  if (problem) throw new InvalidArgumentError(`${problem}; export a flame graph with fewer nodes`);
  try {
    return schema.parse(JSON.parse(new TextDecoder().decode(bytes)));
  } catch {
    throw malformed();
  }
}

function malformed(): InvalidArgumentError {
  return new InvalidArgumentError(
    `unreadable flame graph JSON: expected a response of /pyroscope/render (not a diff) of at most ${MAX_JSON_BYTES} bytes`,
  );
}
