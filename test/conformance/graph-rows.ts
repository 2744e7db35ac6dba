import { BinaryReader } from "@bufbuild/protobuf/wire";

/** Returns the lines of a DOT graph in sorted order, without node numbers, colors and sizes. */
export function dotRows(dot: string): string[] {
  const essentials = /(?<=[ [])(?:(?:tooltip|label|style)="(?:[^"\\]|\\.)*"|weight=\d+)/gu;
  return dot
    .split("\n")
    .map((line) =>
      /^N\d+ |^subgraph/u.test(line) ? (line.match(essentials) ?? []).toSorted().join(" ") : line,
    )
    .sort();
}

/** Returns each node of a base64-encoded tree as its path and self value, in sorted order. */
export function treeRows(tree: string): string[] {
  const reader = new BinaryReader(Buffer.from(tree, "base64"));
  const rows: string[] = [];
  const parents = [""];
  while (reader.pos < reader.len) {
    const path = `${parents.pop()};${reader.string()}`;
    rows.push(`${path} ${reader.uint64()}`);
    for (let children = reader.uint32(); children > 0; children--) parents.push(path);
  }
  return rows.sort();
}
