import { readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { REPOSITORY_ROOT, repositoryFiles } from "./support/repository-files.ts";

const PRODUCTION_CODE = /^(?:cli|libs\/[\w-]+|services\/[\w-]+)\/src\/.*(?<!\.test)\.ts$/u;
/** Generated code reads no settings, and combining the limits of tenants does not apply them. */
const NO_READER = /\/gen\/|\/combine-limits\.ts$/u;
const DECLARATION = /(\w+): setting\.\w+\(\{\s+(?:flag|yaml): "([^"]+)".*?doc:\s+([^\n]+)/gsu;

// We accept some of Pyroscope's settings without using them, and operators must be able to tell.
it("a setting that no code reads says that it has no effect", () => {
  const code = repositoryFiles()
    .filter((path) => PRODUCTION_CODE.test(path) && !NO_READER.test(path))
    .map((path) => readFileSync(join(REPOSITORY_ROOT, path), "utf8"))
    .join("\n");
  const mentioned = new Set(code.replaceAll(/\w+: setting\./gu, "").match(/\w+/gu));
  const declarations = [...code.matchAll(DECLARATION)];
  const misleading = declarations
    .filter(([, key, , doc]) => !mentioned.has(key!) && !doc!.includes("no effect"))
    .map(([, , name]) => name);
  expect(declarations.length).toBeGreaterThan(200);
  expect(misleading).toEqual([]);
});
