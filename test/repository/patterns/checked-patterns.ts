/*
 * recheck needs minutes for all patterns, and always gives the same verdicts. So we keep a hash of
 * each line's patterns once they have passed, and check only the others. An outdated list costs
 * only time. With UPDATE_GOLDEN=1, the test checks every pattern and writes the list again.
 */
import { hash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { REPOSITORY_ROOT } from "../../support/repository-files.ts";
import type { Site } from "./find-patterns.ts";

const LIST_PATH = join(import.meta.dirname, "checked-patterns.txt");
const IS_UPDATING = process.env["UPDATE_GOLDEN"] !== undefined;
/** A verdict holds only for this version of recheck, and for the way in which we call it. */
const CHECKER_HASHES = [
  "node_modules/recheck/package.json",
  "test/repository/patterns/judge-patterns.ts",
].map((path) => hash("sha256", readFileSync(join(REPOSITORY_ROOT, path))));

/** Leaves out the lines whose patterns are known to pass. */
export function uncheckedSites(sites: readonly Site[]): Site[] {
  const known = new Set(IS_UPDATING ? [] : readFileSync(LIST_PATH, "utf8").split("\n"));
  return sites.filter((site) => !known.has(hashOf(site)));
}

/** Writes the list if an update was asked for. All `sites` must have passed the check. */
export function updateList(sites: readonly Site[]): void {
  if (!IS_UPDATING) return;
  writeFileSync(LIST_PATH, `${[...new Set(sites.map(hashOf))].sort().join("\n")}\n`);
}

function hashOf({ literals, built, boundCharacters }: Site): string {
  return hash("sha256", JSON.stringify([CHECKER_HASHES, literals, built, boundCharacters])).slice(0, 12);
}
