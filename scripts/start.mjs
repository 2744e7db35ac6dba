#!/usr/bin/env node
// The entry point of the `hearth` command, in a clone and in the bundle. It prepares Node, and then
// hands over to cli/. `npm start` runs this script with the copy of Node 24 in `node_modules`, or
// with the system's Node if that copy is missing.
import nodeModule from "node:module";
import { homedir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

const SUPPORTED_MAJORS = [24, 26];
const major = Number(process.versions.node.split(".")[0]);
if (major < SUPPORTED_MAJORS[0]) {
  process.stderr.write(
    `hearth: Node ${SUPPORTED_MAJORS.join(" or ")} is required, found ${process.version}; install it from https://nodejs.org\n`,
  );
  process.exit(1);
}

// Other commands are short, so they skip the tuning below. Some also start programs of the user,
// which must not inherit it.
const [first = "-", ...others] = process.argv.slice(2);
const isOverview = /^--?h(?:elp)?$/u.test(first) && others.length === 0;
const isServer = first === "serve" || (first.startsWith("-") && !isOverview);
const isInstalledByNpm = import.meta.url.includes("/node_modules/");

// Most of our data lives in short-lived arrays of about 100 KB. By default, glibc would spread them
// over an arena for each thread, and keep ever larger ones there too. We limit it to two arenas, and
// have it map large arrays individually, so that they return to the system at once. Doing that for
// smaller ones costs a tenth of the CPU time in page faults, so the server trims the arenas instead.
// glibc only reads these settings at startup, so we re-execute the process with `execve`, which
// keeps the process ID. macOS ignores the settings, but needs the flag below.
const mallocSettings = {
  MALLOC_ARENA_MAX: "2",
  MALLOC_MMAP_THRESHOLD_: "262144",
  MALLOC_TRIM_THRESHOLD_: "8388608",
};
const isMallocSet = Object.keys(mallocSettings).every((name) => process.env[name] !== undefined);
if (isServer && process.platform !== "win32" && process.execve !== undefined && !isMallocSet) {
  // Without this flag, each thread keeps over 100 MB of garbage. `npm start` and the image pass it
  // too, but npm's link to an installed command cannot.
  const command = [
    process.execPath,
    "--max-semi-space-size=4",
    ...process.execArgv,
    ...process.argv.slice(1),
  ];
  process.execve(process.execPath, command, { ...mallocSettings, ...process.env });
}

// We rely on a few of Node's internals, which another major version may change without notice. The
// warning comes after `execve`, or the server would print it twice.
if (!SUPPORTED_MAJORS.includes(major)) {
  process.stderr.write(
    `hearth: warning: Node ${process.version} is untested; if something fails, use Node ${SUPPORTED_MAJORS.join(" or ")}\n`,
  );
}

// A clone runs a bundle of its sources, or the sources themselves if it cannot build one.
const isClone = import.meta.url.endsWith("/scripts/start.mjs");
const cloneBundle = isClone ? (await import("./clone-bundle.mjs")).currentBundle() : undefined;

// Caching compiled code shortens the startup of later runs. Setting the environment variable lets
// worker threads use the cache too. If the folder is not writable, nothing is cached.
const compileCache = process.env["NODE_COMPILE_CACHE"] ?? join(cloneBundle ?? cacheFolder(), "hearth");
nodeModule.enableCompileCache(compileCache);
if (isServer) process.env["NODE_COMPILE_CACHE"] = compileCache;

// File syncs, compression and DNS lookups all share libuv's thread pool. The default of 4 threads
// is not enough for a process that writes to both the metastore's log and the bucket.
if (isServer) process.env["UV_THREADPOOL_SIZE"] ??= "8";

// A static import would run before the checks above, and without the compile cache.
const { dispatch } =
  cloneBundle === undefined
    ? await import("@hearth/cli")
    : await import(pathToFileURL(join(cloneBundle, "dispatch.js")).href);
process.exitCode = await dispatch(process.argv.slice(2), process);

/** An installed package often belongs to another user, so its cache goes to the user's folder. */
function cacheFolder() {
  const ownFolder = join(import.meta.dirname, "..", "node_modules", ".cache");
  try {
    return isInstalledByNpm ? process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache") : ownFolder;
  } catch {
    // In a container, the user may have no home directory.
    return ownFolder;
  }
}
