import { WORD } from "@hearth/columns";
import { encodeTree, TreeBuilder } from "@hearth/tree";

/**
 * Builds and encodes a tree. Each line gives a stack trace and its value, such as `main;handle 5`.
 */
export function encodedTree(...lines: readonly string[]): Uint8Array {
  const builder = new TreeBuilder();
  for (const line of lines) {
    const [stack = "", value = "0"] = line.split(" ");
    const node = stack.split(";").reduce((parent, name) => builder.child(parent, builder.name(name)), 0);
    builder.addSelf(node, Number(BigInt(value) % BigInt(WORD)), Number(BigInt(value) / BigInt(WORD)));
  }
  return encodeTree(builder.build());
}
