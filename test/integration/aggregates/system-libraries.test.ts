import { analyzeProfile, identifyWeightedTree, LineTreeBuilder, type LineTree } from "@hearth/analysis";
import { stringAt, type Symbols, SymbolsBuilder } from "@hearth/symbols";
import { buildSymbols } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { CallTable, type Frames } from "../../../services/query-backend/src/leaf/call-table.ts";

/** The program's `main` calls `deflate`, which is in the given binary. */
function symbolsWith(binary: string): Symbols {
  const builder = new SymbolsBuilder();
  builder.merge(buildSymbols(["main;deflate at deflate.c:7"]).symbols);
  const path = builder.strings.internString(binary);
  const symbols = builder.view();
  return {
    ...symbols,
    mappings: { ...symbols.mappings, filename: Uint32Array.of(0, path) },
    locations: { ...symbols.locations, mapping: Uint32Array.of(0, 0, 1) },
  };
}

function originOfDeflate(tree: Omit<LineTree, "line">, prefixes: string[] = []): string | undefined {
  const self = Array.from(tree.parent, (_, node) => Math.min(node, 1));
  const { functions } = analyzeProfile(identifyWeightedTree({ ...tree, self }), { prefixes });
  return functions.find(({ name }) => name === "deflate")?.owner;
}

function lineTreeOf(symbols: Symbols): LineTree {
  const builder = new LineTreeBuilder();
  builder.merge(symbols);
  return builder.build();
}

function textsOf({ strings, name, file }: Frames): Pick<LineTree, "names" | "files"> {
  const texts = (column: Uint32Array): string[] => Array.from(column, (index) => stringAt(strings, index));
  return { names: texts(name), files: texts(file) };
}

describe("the origin of a native function", () => {
  it.each([
    ["libz.so.1", "library"],
    ["libc.so.6", "runtime"],
    ["/usr/lib/x86_64-linux-gnu/libz.so.1.2.13 (deleted)", "library"],
    ["/lib64/libz.so", "library"],
    ["/opt/jdk/lib/server/libjvm.so", "runtime"],
    ["[kernel.kallsyms]", "runtime"],
    ["libshop.so", "own"],
    ["/opt/shop/lib/libshop.so.1", "own"],
    ["/usr/local/lib/libshop.so.1", "own"],
    ["/usr/lib/shop/bin/shop", "own"],
  ])("in %s is %s, in trees of lines and of calls", (binary, owner) => {
    const symbols = symbolsWith(binary);
    const calls = new CallTable(0);
    calls.merge(symbols);
    const { frames, parent, frame } = calls.view();
    const trees = [lineTreeOf(symbols), { ...textsOf(frames), parent, name: frame }];
    expect(trees.map((tree) => originOfDeflate(tree))).toEqual([owner, owner]);
  });

  it("follows a prefix that names its binary", () => {
    expect(originOfDeflate(lineTreeOf(symbolsWith("libshop.so.1")), ["+libshop.so"])).toBe("own");
  });
});
