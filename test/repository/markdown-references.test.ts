import { readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { brokenReferences, missingPages } from "../support/markdown-references.ts";
import { REPOSITORY_ROOT, repositoryFiles } from "../support/repository-files.ts";

const SOURCE = /\.(?:tsx?|mjs|proto|ya?ml|json|tpl|txt|sh|alloy)$/u;
const read = (path: string) => readFileSync(join(REPOSITORY_ROOT, path), "utf8");
const files = repositoryFiles();
const ours = new Map(files.map((path) => [path, path.endsWith(".md") ? read(path) : undefined]));

it("the links, anchors and paths in our Markdown files exist", () => {
  expect(brokenReferences(ours)).toEqual([]);
});

it("the pages that errors, alerts, the UI and comments refer to exist", () => {
  const sources = files.filter((path) => SOURCE.test(path) && !path.startsWith("test/"));
  const missing = sources.flatMap((path) => missingPages(read(path), ours).map((page) => `${path}: ${page}`));
  expect(missing).toEqual([]);
});

it.each([
  { source: "see docs/a.md and docs/a.md#size.", missing: [] },
  { source: "(docs/b/a.md) docs/a.md#gone", missing: ["docs/b/a.md", "docs/a.md#gone"] },
])("finds $missing missing in $source", ({ source, missing }) => {
  expect(missingPages(source, new Map([["docs/a.md", "# Size"]]))).toEqual(missing);
});

it.each([
  { text: "[a](../../docs/a.md#the-logs-size) [b](../../docs/a.md#the-logs-size-1)", broken: [] },
  { text: "[a](src/) [b](https://example.com/gone.md) `[c](gone.md)`", broken: [] },
  { text: "`libs/one/src` `src/rpc/push.ts` `rpc/push.ts` `push.ts`", broken: [] },
  { text: "`libs/NAME/src` `libs/*/gone.ts` `application/json` `dlq/`", broken: [] },
  { text: "Create `src/new.ts`, and import `package/dist/file.mjs`.", broken: [] },
  { text: "```sh\n# [a](gone.md) `libs/gone`\n```", broken: [] },
  { text: '[a](docs/a.md) <img src="gone.png">', broken: ["docs/a.md", "gone.png"] },
  { text: "[a](../../docs/a.md#comment) [b](#gone)", broken: ["../../docs/a.md#comment", "#gone"] },
  { text: "`libs/gone` `src/two.ts` `gone.ts`", broken: ["libs/gone", "src/two.ts", "gone.ts"] },
])("finds $broken broken in $text", ({ text, broken }) => {
  const repository = new Map([
    ["docs/a.md", "# The log's `size`\n```sh\n# comment\n```\n## The log's size"],
    ["libs/one/README.md", text],
    ["libs/one/src/rpc/push.ts", undefined],
    ["libs/two/src/two.ts", undefined],
  ]);
  expect(brokenReferences(repository)).toEqual(broken.map((each) => `libs/one/README.md: ${each}`));
});
