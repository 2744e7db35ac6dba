import { ParsedCallTree, ROOT } from "../../parsed/parsed-call-tree.ts";
import type { ParsedProfile } from "../../parsed/parsed-profile.ts";
import { BinaryNodeReader } from "../../reading/binary-nodes.ts";
import { FrameNames } from "../../reading/frame-names.ts";
import { withoutEmpty, type OptionsWithKind } from "../../reading/profiles.ts";
import { SamplesBuilder } from "../../parsed/samples-builder.ts";

/**
 * Parses the binary `tree` format, in which every node except the root is one frame.
 *
 * @throws {FormatError} if the data is malformed.
 */
export function parseTree(bytes: Uint8Array, options: OptionsWithKind): ParsedProfile[] {
  const tree = new ParsedCallTree();
  const names = new FrameNames(tree);
  const samples = new SamplesBuilder();
  new BinaryNodeReader(bytes, "tree").walk<number>(options, ({ nameStart, nameEnd, value }, parent) => {
    const stack = parent === undefined ? ROOT : tree.child(parent, names.frame(bytes, nameStart, nameEnd));
    if (value > 0) samples.add(samples.sample(stack), value);
    return stack;
  });
  return withoutEmpty([{ kind: options.kind, labels: [], tree, samples: samples.build() }]);
}
