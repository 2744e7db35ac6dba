import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";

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
