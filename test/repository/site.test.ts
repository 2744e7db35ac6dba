import { readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";

import { sectionsOf } from "../../site/contents.ts";
import { collectSite } from "../../site/pages.ts";
import { REPOSITORY_ROOT, repositoryFiles } from "../support/repository-files.ts";

describe("the manual's table of contents", () => {
  const read = (path: string) => readFileSync(join(REPOSITORY_ROOT, "docs", path), "utf8");
  const pages = repositoryFiles("docs")
    .filter((path) => path.endsWith(".md"))
    .map((path) => path.slice("docs/".length));
  const isDecision = (path: string) => /^internals\/decisions\/(?!README)/u.test(path);

  it("lists every page once", () => {
    const isPage = (path: string) => /^(?!\.\.\/|examples\/|README).*\.md$/u.test(path) && !isDecision(path);
    const listed = sectionsOf(read("README.md")).flatMap((section) => section.pages.map(({ path }) => path));
    expect(listed.filter(isPage).sort()).toEqual(pages.filter(isPage).sort());
  });

  it("leaves the decisions to their own list, which has them all", () => {
    const list = read("internals/decisions/README.md");
    const names = pages.filter(isDecision).map((path) => path.split("/")[2]!);
    expect(names.filter((name) => !list.includes(`](${name})`))).toEqual([]);
  });
});

describe("the pages of the site", () => {
  const others: Record<string, string> = {
    "docs/README.md": "# Home",
    "docs/images/a.png": "\0",
    "deploy/README.md": "[back](../docs/guides/a.md)",
    "deploy/rules/a.yaml": "text: |\n  ```\n  [no link](gone.md)\n",
    ".github/ci.yml": "on: push",
  };
  function siteWith(page: string) {
    const files: Record<string, string> = { ...others, "docs/guides/a.md": page };
    const read = (path: string) => Buffer.from(files[path]!);
    return collectSite({ paths: Object.keys(files), read }, ["docs/guides/a.md"]);
  }

  it.each([
    { text: "[a](../README.md#home)", want: "[a](./../index.md#home)" },
    { text: "[`a`](../../deploy/)", want: "[`a`](./../repository/deploy/index.md)" },
    { text: "[a](../../.github/ci.yml)", want: "[a](./../repository/github/ci-yml.md)" },
    { text: '<img src="../images/a.png">', want: '<img src="./../images/a.png">' },
    { text: "[a](#b) [c](https://d.example) `[e](f)`", want: "[a](#b) [c](https://d.example) `[e](f)`" },
  ])("turn $text into $want", ({ text, want }) => {
    expect(siteWith(text).pages.get("guides/a.md")).toBe(want);
  });

  it("include a linked folder and its files, which can be downloaded", () => {
    const { pages, copies } = siteWith("[rules](../../deploy/rules)");
    expect(pages.get("repository/deploy/rules.md")).toContain("](./rules/a-yaml.md)");
    expect(pages.get("repository/deploy/rules/a-yaml.md")).toContain(others["deploy/rules/a.yaml"]);
    expect([...copies]).toEqual([["repository/deploy/rules/a.yaml", "deploy/rules/a.yaml"]]);
  });

  it("are rejected if a link is dead", () => {
    expect(() => siteWith("[a](gone.md)")).toThrow("dead link: page=docs/guides/a.md link=gone.md");
  });
});
