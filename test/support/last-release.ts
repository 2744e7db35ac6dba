import { join } from "node:path";

import { runProgram } from "./commands.ts";
import { temporaryFolder } from "./temporary-folder.ts";

const ROOT = join(import.meta.dirname, "..", "..");

/**
 * Returns the sources that the upgrade tests start from: those of the last release, or the working
 * tree if the clone has no release tag. Disposing of them removes only a copy.
 */
export async function earlierSources(
  repository = ROOT,
): Promise<{ readonly path: string; readonly name: string } & Disposable> {
  const tag = await lastReleaseTag(repository);
  if (tag === undefined)
    return { path: repository, name: "the working tree", [Symbol.dispose]: () => undefined };
  const folder = temporaryFolder("release");
  const archive = join(folder.path, "sources.tar");
  await runProgram("git", ["-C", repository, "archive", "--output", archive, tag]);
  await runProgram("tar", ["-C", folder.path, "-xf", archive]);
  return { path: folder.path, name: tag, [Symbol.dispose]: () => folder.remove() };
}

/** Returns the highest release tag among the ancestors of HEAD. Prereleases don't count. */
async function lastReleaseTag(repository: string): Promise<string | undefined> {
  const tags = await runProgram("git", ["-C", repository, "tag", "--merged=HEAD", "--sort=-version:refname"]);
  return tags.split("\n").find((tag) => /^v\d+\.\d+\.\d+$/u.test(tag));
}
