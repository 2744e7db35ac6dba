import { readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";

/** Identifies the code that runs. A field that is not known is an empty string. */
export interface Build {
  /** The version in the root package.json, which is the only place where it is written by hand. */
  readonly version: string;
  /** The commit's hash. */
  readonly revision: string;
  readonly branch: string;
  /** This is always empty, so that the result of a build does not depend on who runs it. */
  readonly buildUser: string;
  /** The time of the commit that a bundle was built from. */
  readonly buildDate: string;
}

/** The bundler defines this. It does not exist when Node runs the sources. */
declare const BUNDLED_BUILD: Build | undefined;

export const thisBuild: Build = typeof BUNDLED_BUILD === "undefined" ? readClone() : BUNDLED_BUILD;

function readClone(): Build {
  const manifest = fileURLToPath(new URL("../../../package.json", import.meta.url));
  const { version } = JSON.parse(readFileSync(manifest, "utf8")) as { version: string };
  return { version, ...readGitHead(dirname(manifest)), buildUser: "", buildDate: "" };
}

/**
 * Returns the commit and branch of a clone or a linked work tree, or empty strings where there are
 * none. We read Git's files, because running Git would slow down every start, and it may not be
 * installed.
 */
export function readGitHead(workTree: string): { revision: string; branch: string } {
  // In a linked work tree, `.git` is a file that names the directory.
  const gitDir = resolve(workTree, /^gitdir: (.+)/u.exec(textOf(join(workTree, ".git")))?.[1] ?? ".git");
  const head = textOf(join(gitDir, "HEAD"));
  const ref = /^ref: (.+)/u.exec(head)?.[1];
  if (ref === undefined) return { revision: hashIn(head), branch: "" };
  const commonDir = resolve(gitDir, textOf(join(gitDir, "commondir")));
  const revision = hashIn(textOf(join(commonDir, ref))) || hashIn(packedLine(commonDir, ref));
  return { revision, branch: revision === "" ? "" : ref.replace("refs/heads/", "") };
}

function packedLine(commonDir: string, ref: string): string {
  const lines = textOf(join(commonDir, "packed-refs")).split("\n");
  return lines.find((line) => line.endsWith(` ${ref}`)) ?? "";
}

function hashIn(line: string): string {
  return /^[\da-f]{40,}/u.exec(line)?.[0] ?? "";
}

/** Returns an empty string for a file that cannot be read. */
function textOf(path: string): string {
  try {
    return readFileSync(path, "utf8").trim();
  } catch {
    return "";
  }
}
