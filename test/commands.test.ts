/** Checks that every command which a message, a page or a manual recommends works as printed. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";
import { buildCatalog, COMMANDS, sourceSettings } from "@hearth/config";

import { DELETE_HELP } from "../services/standalone/src/delete/delete-arguments.ts";
import { commandSchemas } from "../services/standalone/src/maintenance/command-settings.ts";
import { rebuildSchemas } from "../services/standalone/src/rebuild/rebuild-settings.ts";
import { recoverSchemas } from "../services/standalone/src/recover/recover-settings.ts";

const ROOT = join(import.meta.dirname, "..");
const NAMES = Object.keys(COMMANDS).join("|");

function filesOf(...patterns: string[]): { path: string; text: string }[] {
  const paths = globSync(patterns, { cwd: ROOT, exclude: ["**/*.test.*", "**/node_modules", "**/gen"] });
  return paths.map((path) => ({ path, text: readFileSync(join(ROOT, path), "utf8") }));
}

function matchesIn(files: readonly { path: string; text: string }[], pattern: RegExp): string[] {
  return files.flatMap(({ path, text }) => [...text.matchAll(pattern)].map(([match]) => `${path}: ${match}`));
}

describe("the program's messages", () => {
  it("leave the wording of commands to commandLine, which knows where the program runs", () => {
    const sources = filesOf("{libs,services}/*/src/**/*.ts", "ui/src/**/*.{ts,tsx}")
      .filter(({ path }) => path !== "libs/config/src/command-line.ts")
      .map(({ path, text }) => ({ path, text: text.replaceAll(/^\s*(?:\/\/|\/?\*).*$/gmu, "") }));
    const spelledOut = new RegExp(
      String.raw`npm (?:run|start)\b.*|\b(?:hearth|[Rr]un|with) ['"\x60]?(?:${NAMES})`,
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
    "deploy/**/*.{md,txt,tpl}",
    "deploy/helm/hearth/*.yaml",
    "services/*/README.md",
  );
  const flagsOf = (schemas: Parameters<typeof buildCatalog>[0]) => [
    ...buildCatalog({ source: sourceSettings, ...schemas }).byFlag.keys(),
  ];
  const known: Record<keyof typeof COMMANDS, readonly string[]> = {
    "storage check": flagsOf(commandSchemas),
    "delete-profiles": [...DELETE_HELP.matchAll(/^ {2}--([\w-]+)/gmu)].map(([, flag]) => flag!),
    "rebuild-index": flagsOf(rebuildSchemas),
    "recover-metastore": flagsOf(recoverSchemas),
  };

  it("never use npm in a container", () => {
    expect(matchesIn(manuals, /(?:kubectl|docker|compose) (?:exec|run) [^\n`]*\bnpm\b/gu)).toEqual([]);
  });

  it("never let npm swallow the flags of a command", () => {
    const swallowed = new RegExp(
      String.raw`npm (?:run (?:${NAMES}) --?\w|start (?:${NAMES})|run storage)`,
      "gu",
    );
    expect(matchesIn(manuals, swallowed)).toEqual([]);
  });

  it.each(Object.entries(known))("give %s only flags that it has", (name, flags) => {
    const call = new RegExp(String.raw`(?:hearth|npm start --|npm run) ${name}(?:\\\n|[^\n\x60])*`, "gu");
    const calls = matchesIn(manuals, call);
    const isWrong = (line: string): boolean =>
      [...line.matchAll(/ --?([a-z][\w.-]*)/gu)].some(
        ([, flag]) => flag !== "help" && !flags.includes(flag!),
      );
    expect(calls.length).toBeGreaterThan(0);
    expect(calls.filter(isWrong)).toEqual([]);
  });
});
