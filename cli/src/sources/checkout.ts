/*
 * Reads source code from a Git checkout. Whoever sends a profile chooses its file names, and our
 * output may end up in a public log. A name therefore only selects one of the source files that Git
 * tracks, and we read that file only if no link leads to it.
 */
import { execFile } from "node:child_process";
import { constants, open, realpath } from "node:fs/promises";
import { join, relative } from "node:path";
import { promisify } from "node:util";
import { FailedPreconditionError } from "@hearth/errors";
import { MAX_SOURCE_BYTES, splitLines } from "@hearth/reports/text/source-listing";
import { matchPaths } from "@hearth/reports/text/source-paths";

export interface WantedFile {
  /** The path in the profile. */
  readonly localPath: string;
  /** The labels `service_root_path` and `service_git_ref`, or "". */
  readonly rootPath: string;
  readonly gitRef: string;
}

export interface TrackedFile {
  /** The path from the root of the checkout. */
  readonly path: string;
  readonly text: string;
  /** Whether Git has the profiled commit, and the file is different there. */
  readonly hasChanged: boolean;
}

interface GitOptions {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
}

const MAX_LIST_BYTES = 256 * 2 ** 20;
/** A ref comes from a label, so it must not be an option or a search such as `:/text`. */
const PLAIN_REF = /^\w[\w./@+-]{0,199}$/u;

/**
 * Reads a profile's file from the checkout that `cwd` is in.
 *
 * @throws {FailedPreconditionError} with the reason, if there is no such file that we may read.
 */
export async function readTrackedFile(wanted: WantedFile, { cwd, env }: GitOptions): Promise<TrackedFile> {
  const top = await git(["rev-parse", "--show-toplevel"], { cwd, env });
  if (!top) throw new FailedPreconditionError("run this command in the program's Git checkout");
  const root = await realpath(top.replace(/\n$/u, ""));
  const inRoot = { cwd: root, env };
  const list = await git(["ls-files", "-z", "--recurse-submodules"], inRoot, MAX_LIST_BYTES);
  const rootPath = wanted.rootPath || relative(root, await realpath(cwd));
  const [path, otherMatch] = matchPaths({ ...wanted, rootPath }, list?.split("\0") ?? []);
  if (path === undefined) throw new FailedPreconditionError("Git tracks no such source file here");
  if (otherMatch !== undefined)
    throw new FailedPreconditionError(
      `it may be ${path} or ${otherMatch}; run this command in the service's folder`,
    );

  const text = await readPlainFile(join(root, path)).catch((cause: NodeJS.ErrnoException) => {
    throw cause.syscall
      ? new FailedPreconditionError(`cannot read ${path}: ${cause.code}`, { cause })
      : cause;
  });
  const committed = PLAIN_REF.test(wanted.gitRef)
    ? await git(["cat-file", "blob", `${wanted.gitRef}:${path}`], inRoot)
    : undefined;
  // Git may have converted the line endings.
  const hasChanged =
    committed !== undefined && splitLines(committed).join("\n") !== splitLines(text).join("\n");
  return { path, text, hasChanged };
}

async function readPlainFile(path: string): Promise<string> {
  // Even a link that stays inside the checkout could lead to an untracked file, such as `.env`.
  if ((await realpath(path)) !== path) throw new FailedPreconditionError("its path has a symbolic link");
  // Without `O_NONBLOCK`, opening a named pipe would wait forever.
  await using file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  const stats = await file.stat();
  if (!stats.isFile()) throw new FailedPreconditionError("it is not a regular file");
  if (stats.size > MAX_SOURCE_BYTES)
    throw new FailedPreconditionError(`it is too large: size=${stats.size} limit=${MAX_SOURCE_BYTES}`);
  const text = await file.readFile("utf8");
  if (text.includes("\0")) throw new FailedPreconditionError("it is not a text file");
  return text;
}

/** Returns Git's output, or undefined if Git is missing, fails or prints more than `maxBytes`. */
async function git(
  args: readonly string[],
  { cwd, env }: GitOptions,
  maxBytes = MAX_SOURCE_BYTES,
): Promise<string | undefined> {
  // Git must run no hook, and a partial clone must not fetch the commit that a sender has named.
  const options = { cwd, env: { ...env, GIT_ALLOW_PROTOCOL: "" }, maxBuffer: maxBytes };
  try {
    return (await promisify(execFile)("git", ["-c", "core.fsmonitor=", ...args], options)).stdout;
  } catch {
    return undefined;
  }
}
