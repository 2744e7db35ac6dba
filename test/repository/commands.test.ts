/** Checks that every command which a message, a page or a manual recommends works as printed. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";
import { buildCatalog, sourceSettings } from "@hearth/config";
import { schemas as serverSchemas } from "@hearth/standalone/settings";

import { COMMANDS } from "../../cli/src/command-table.ts";
import { commandSchemas } from "../../cli/src/settings/command-settings.ts";
import { rebuildSchemas } from "../../cli/src/commands/rebuild-index.ts";

const ROOT = join(import.meta.dirname, "..", "..");
const NAMES = Object.keys(COMMANDS).join("|");
/** These show commands for the reader's own machine, of which the server knows nothing. */
const FOR_OTHER_MACHINES = new Set(["ui/src/export/commands.ts", "ui/src/service/binaries.tsx"]);

function filesOf(...patterns: string[]): { path: string; text: string }[] {
  const paths = globSync(patterns, { cwd: ROOT, exclude: ["**/*.test.*", "**/node_modules", "**/gen"] });
  return paths.map((path) => ({ path, text: readFileSync(join(ROOT, path), "utf8") }));
}

function matchesIn(files: readonly { path: string; text: string }[], pattern: RegExp): string[] {
  return files.flatMap(({ path, text }) => [...text.matchAll(pattern)].map(([match]) => `${path}: ${match}`));
}

describe("the program's messages", () => {
  it("leave the wording of commands to commandLine, which knows where the program runs", () => {
    const sources = filesOf(
      "{libs,services,services/addons}/*/src/**/*.ts",
      "cli/src/**/*.ts",
      "ui/src/**/*.{ts,tsx}",
    )
      .filter(({ path }) => path !== "libs/config/src/command-line.ts" && !FOR_OTHER_MACHINES.has(path))
      .map(({ path, text }) => ({ path, text: text.replaceAll(/^\s*(?:\/\/|\/?\*).*$/gmu, "") }));
    const spelledOut = new RegExp(
      String.raw`npm (?:run|start)\b.*|\b(?:hearth |[Rr]un ['"\x60]?|with ['"\x60])(?:${NAMES})\b`,
      "gu",
    );
    expect(sources.length).toBeGreaterThan(100);
    expect(matchesIn(sources, spelledOut)).toEqual([]);
  });
});

describe("the manuals", () => {
  const manuals = filesOf(
    "*.md",
    "docs/**/*.md",
    "docs/examples/*.yml",
    "deploy/**/*.{md,txt,tpl}",
    "deploy/helm/hearth/*.yaml",
    "services/*/README.md",
    "services/addons/*/README.md",
    "cli/README.md",
  );
  const flagsOf = (schemas: Parameters<typeof buildCatalog>[0]) => [
    ...buildCatalog({ source: sourceSettings, ...schemas }).byFlag.keys(),
  ];
  /** These commands also accept flags that their help does not list. */
  const settings: Record<string, readonly string[]> = {
    serve: flagsOf(serverSchemas),
    "storage check": flagsOf(commandSchemas),
    "rebuild-index": flagsOf(rebuildSchemas),
  };

  it("list every command in the reference's table", () => {
    const rows = matchesIn(filesOf("docs/reference/command.md"), /^\| `hearth .*/gmu).join();
    expect(Object.keys(COMMANDS).filter((name) => !rows.includes(`\`hearth ${name}\``))).toEqual([]);
  });

  it("never use npm in a container", () => {
    expect(matchesIn(manuals, /(?:kubectl|docker|compose) (?:exec|run) [^\n`]*\bnpm\b/gu)).toEqual([]);
  });

  it("pass a command through `npm start --`, so that npm does not swallow its flags", () => {
    const swallowed = new RegExp(String.raw`npm (?:run|start) (?:${NAMES})`, "gu");
    expect(matchesIn(manuals, swallowed)).toEqual([]);
  });

  it.each(Object.entries(COMMANDS))("give %s only flags that it has", async (name, { load }) => {
    const options = (await load()).run.parser?.().options ?? [];
    const own = options.flatMap(({ long = "", short = "" }) => [long.slice(2), short.slice(1)]);
    const flags = new Set([...own, ...(settings[name] ?? [])]);
    const call = new RegExp(String.raw`(?:hearth|npm start --) ${name}\b(?:\\\n|(?! -- )[^\n\x60|])*`, "gu");
    const calls = matchesIn(manuals, call);
    const isWrong = (line: string): boolean =>
      [...line.matchAll(/ --?([a-z][\w.-]*)/gu)].some(([, flag]) => flag !== "help" && !flags.has(flag!));
    expect(calls.length).toBeGreaterThan(0);
    expect(calls.filter(isWrong)).toEqual([]);
  });
});
