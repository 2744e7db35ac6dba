import { expect, it } from "@jest/globals";
import type { FileFormat } from "@hearth/formats/table";

import { openFile, parseFile } from "./local-files.ts";

it("demangles the names in a file", async () => {
  const { content } = await parseFile("a.folded", new File(["main;_ZN4shop5priceEv 1\n"], "a.folded"));
  expect(content.profiles[0]?.tree.names).toContain("shop::price");
});

it.each<[FileFormat, string, string]>([
  ["speedscope", "FLR\0\0\x02\0\0", "looks like another format; try --input-format=jfr"],
  ["lines", "FLR\0\0\x02\0\0", "looks like another format; try --input-format=jfr"],
  ["cpuprofile", '{"head":{"selfSize":0,"callFrame":{}}}', "try --input-format=heapprofile"],
  ["folded", "main;a\nmain;b\n", "looks like stacks without counts; try --input-format=lines"],
  ["folded", "\x01\0\x02", "set --input-format=trie"],
  // The text of the file is not advice, and must be quoted as it is.
  ["folded", "main 1\nmain format=x\n", 'ends with "format=x"'],
])("words its advice for the command line if the format %s does not fit %j", async (format, text, want) => {
  await expect(parseFile("a", new File([text], "a"), format)).rejects.toThrow(want);
});

it("says why a file cannot be read, and names it only once", async () => {
  await expect(openFile("no/such, file", undefined)).rejects.toThrow(
    /^cannot read no\/such, file: ENOENT: no such file or directory$/u,
  );
});
