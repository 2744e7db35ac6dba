// A clone runs a bundle of its sources, because that starts in half the time, and each thread needs
// far less memory. The first start after a change builds the bundle.
//
// Several processes may start at once, and a running server loads more files whenever it starts a
// thread. So a bundle never changes: its folder is named after the state of the sources, appears
// with one rename, and is removed only when no process uses it anymore.
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { isRunning } from "./is-running.mjs";

const BUNDLER = "deploy/image/bundle.mjs";

/**
 * Returns the folder of the bundle, after building it if necessary. Returns undefined if
 * the clone is read-only or the build fails. Node then reports any mistake in the sources.
 */
export function currentBundle(root = join(import.meta.dirname, "..")) {
  const cache = join(root, ".cache", "server");
  try {
    const folder = join(cache, stateOfSources(root));
    mkdirSync(cache, { recursive: true });
    // This file tells other processes that we use the bundle.
    writeFileSync(`${folder}.${process.pid}`, "");
    if (!existsSync(folder)) build(root, folder);
    removeUnused(cache);
    return folder;
  } catch (error) {
    const [problem] = error.message.split("\n");
    process.stderr.write(`hearth: running the sources, which needs more memory than a bundle: ${problem}\n`);
    return undefined;
  }
}

/** Hashes the names, sizes and modification times of all files that a bundle depends on. */
function stateOfSources(root) {
  const hash = createHash("sha256");
  const add = (path) => {
    const stats = statSync(join(root, path), { throwIfNoEntry: false });
    if (stats?.isDirectory()) for (const name of readdirSync(join(root, path))) add(`${path}/${name}`);
    else if (stats && !path.endsWith(".test.ts")) hash.update(`${path} ${stats.size} ${stats.mtimeMs}\n`);
  };
  const groups = ["libs", "services", "services/addons"];
  const packages = groups.flatMap((group) =>
    readdirSync(join(root, group)).map((name) => `${group}/${name}`),
  );
  for (const folder of ["cli", "ui", ...packages.filter((path) => !path.includes("/."))]) {
    add(`${folder}/package.json`);
    add(`${folder}/src`);
  }
  for (const path of ["package-lock.json", "tsconfig.json", BUNDLER]) add(path);
  return hash.digest("hex").slice(0, 12);
}

/** Builds in a child process, so that the server does not keep the bundler in its memory. */
function build(root, folder) {
  if (process.stderr.isTTY) process.stderr.write("hearth: bundling the sources, once after each change\n");
  const draft = `${folder}.${process.pid}.draft`;
  const { status } = spawnSync(process.execPath, [join(root, BUNDLER), "--for-clone", draft], {
    stdio: "ignore",
  });
  if (status !== 0) throw new Error(`the build failed; for the reason, run: node ${BUNDLER}`);
  try {
    renameSync(draft, folder);
  } catch (error) {
    // Another process may have finished the same bundle first.
    if (!existsSync(folder)) throw error;
    rmSync(draft, { recursive: true });
  }
}

/** The cache has bundles named `STATE`, and files of processes named `STATE.PID[.draft]`. */
function removeUnused(cache) {
  const entries = readdirSync(cache).map((name) => {
    const [state, pid] = name.split(".");
    return { name, state, pid, isLive: pid !== undefined && isRunning(Number(pid)) };
  });
  const used = new Set(entries.filter(({ isLive }) => isLive).map(({ state }) => state));
  for (const { name, state, pid, isLive } of entries) {
    if (pid === undefined ? !used.has(state) : !isLive)
      rmSync(join(cache, name), { recursive: true, force: true });
  }
}
