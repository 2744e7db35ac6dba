import { expect, it } from "@jest/globals";

import { parseFile } from "./local-files.ts";

it("demangles the names in a file", async () => {
  const { content } = await parseFile("a.folded", new File(["main;_ZN4shop5priceEv 1\n"], "a.folded"));
  expect(content.profiles[0]?.tree.names).toContain("shop::price");
});
