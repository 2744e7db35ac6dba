import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

const ROOT = join(import.meta.dirname, "..");
const FOLDERS = ["bench", "cli", "demo", "libs", "proto", "scripts", "services", "test", "ui"];
const SOURCE = /\.(?:tsx?|css|mjs|proto)$/u;
const EXCLUDED = /node_modules|^libs\/proto\/src\/gen|^ui\/dist/u;
const MAX_COLUMNS = 100;

// The formatter does not wrap comments, so this test enforces their width.
it(`comments are at most ${MAX_COLUMNS} columns wide`, () => {
  const offences = FOLDERS.flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: "utf8" })
      .map((name) => `${folder}/${name}`)
      .filter((path) => SOURCE.test(path) && !EXCLUDED.test(path))
      .flatMap(wideComments),
  );
  expect(offences).toEqual([]);
});

function wideComments(path: string): string[] {
  const lines = readFileSync(join(ROOT, path), "utf8").split("\n");
  return lines.flatMap((line, index) => (isWideComment(line) ? [`${path}:${index + 1}`] : []));
}

/**
 * Returns whether a line is a comment that is too long and could be wrapped. Indented comment text
 * (examples and tables) and linter directives are exempt, because they must stay on one line.
 */
function isWideComment(line: string): boolean {
  return line.length > MAX_COLUMNS && /^\s*(?:\/\/|\/\*\*?|\*) (?!oxlint-)\S.* /u.test(line);
}
