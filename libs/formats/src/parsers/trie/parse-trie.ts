import { grown } from "@hearth/columns";
import { ParsedCallTree, ROOT } from "../../parsed/parsed-call-tree.ts";
import type { ParsedProfile } from "../../parsed/parsed-profile.ts";
import { BinaryNodeReader } from "../../reading/binary-nodes.ts";
import { FrameNames } from "../../reading/frame-names.ts";
import { withoutEmpty, type OptionsWithKind } from "../../reading/profiles.ts";
import { SEMICOLON } from "../../reading/text.ts";
import { SamplesBuilder } from "../../parsed/samples-builder.ts";

/**
 * The part of a key that has been read so far. `stack` is the call tree node for its complete
 * frames, and `key[frameStart, length)` is the name of the unfinished frame that follows them.
 */
interface Prefix {
  readonly stack: number;
  readonly frameStart: number;
  readonly length: number;
}

const EMPTY_PREFIX: Prefix = { stack: ROOT, frameStart: 0, length: 0 };

/**
 * Limits the total length of frame names to this multiple of the input's size. A trie stores a
 * shared prefix only once, so the expanded names could otherwise be quadratic in the input.
 */
const MAX_EXPANSION = 32;
const EXTRA_BUDGET_BYTES = 1 << 22;

/**
 * Parses the binary `trie` format, a prefix tree whose keys are folded stacks.
 *
 * @throws {FormatError} if the data is malformed.
 */
export function parseTrie(bytes: Uint8Array, options: OptionsWithKind): ParsedProfile[] {
  const reader = new BinaryNodeReader(bytes, "trie");
  const tree = new ParsedCallTree();
  const names = new FrameNames(tree);
  const samples = new SamplesBuilder();
  let key = new Uint8Array(0);
  let budgetBytes = bytes.length * MAX_EXPANSION + EXTRA_BUDGET_BYTES;

  function call(caller: number, start: number, end: number): number {
    budgetBytes -= end - start;
    if (budgetBytes < 0)
      throw reader.error(`frame names expand to over ${MAX_EXPANSION} times the size of the data`);
    return tree.child(caller, names.frame(key, start, end));
  }

  reader.walk<Prefix>(options, ({ nameStart, nameEnd, value }, parent = EMPTY_PREFIX) => {
    let { stack, frameStart, length } = parent;
    key = grown(key, length + nameEnd - nameStart);
    for (let at = nameStart; at < nameEnd; at++) {
      key[length++] = bytes[at]!;
      if (bytes[at] !== SEMICOLON) continue;
      stack = call(stack, frameStart, length - 1);
      frameStart = length;
    }
    if (value > 0)
      samples.add(samples.sample(frameStart < length ? call(stack, frameStart, length) : stack), value);
    return { stack, frameStart, length };
  });
  return withoutEmpty([{ kind: options.kind, labels: [], tree, samples: samples.build() }]);
}
