import {
  cpSync,
  openSync,
  closeSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";

import type { Random } from "@hearth/runtime";

/** The kinds of file corruption that a failing disk or an interrupted write can cause. */
export const CORRUPTIONS = ["bit flip", "truncated", "junk at the end", "missing"] as const;
export type Corruption = (typeof CORRUPTIONS)[number];

const MAX_CORRUPT_BYTES = 64;

/** Matches LevelDB's diagnostic log files, which contain no data. */
const LEVELDB_LOG = /\/LOG(?:\.old)?$/u;

/** Recursively lists the non-empty data files in a folder, sorted by path. */
export function dataFilesIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((path) => statSync(join(folder, path)).isFile() && statSync(join(folder, path)).size > 0)
    .filter((path) => !LEVELDB_LOG.test(path))
    .sort();
}

/**
 * Picks one random file of each kind. Two files are of the same kind if their paths differ only in
 * numbers and IDs.
 */
export function oneOfEachKind(files: readonly string[], random: Random): string[] {
  const kinds = Map.groupBy(files, (path) => path.replaceAll(/[0-9A-HJKMNP-TV-Z]{26}|\d+/gu, "*"));
  return [...kinds.values()].map((members) => members[Math.floor(random.next() * members.length)]!);
}

/** Copies a folder, and then corrupts one file in the copy. */
export function copyAndCorrupt(
  from: string,
  to: string,
  { file, corruption }: { file: string; corruption: Corruption },
  random: Random,
): void {
  cpSync(from, to, { recursive: true });
  corruptFile(join(to, file), corruption, random);
}

function corruptFile(path: string, corruption: Corruption, random: Random): void {
  const bytes = readFileSync(path);
  switch (corruption) {
    case "bit flip": {
      const at = Math.floor(random.next() * bytes.length);
      bytes[at]! ^= 1 << Math.floor(random.next() * 8);
      writeFileSync(path, bytes);
      return;
    }
    case "truncated":
      truncateSync(path, Math.max(0, bytes.length - 1 - Math.floor(random.next() * MAX_CORRUPT_BYTES)));
      return;
    case "junk at the end": {
      const length = 1 + Math.floor(random.next() * MAX_CORRUPT_BYTES);
      const junk = random.fill(new Uint8Array(length));
      const descriptor = openSync(path, "a");
      writeFileSync(descriptor, junk);
      closeSync(descriptor);
      return;
    }
    case "missing":
      rmSync(path);
  }
}
