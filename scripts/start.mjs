// The `hearth` command: starts the server or a subcommand. `npm start` runs this with the Node 24
// that is installed as a package, or else with the system's Node.
import { enableCompileCache } from "node:module";
import { join } from "node:path";

const major = Number(process.versions.node.split(".")[0]);
if (major < 24) {
  process.stderr.write(
    `hearth: Node 24 or later is required, found ${process.version}; there is no Node package for ` +
      `${process.platform}-${process.arch}, so install Node yourself (https://nodejs.org)\n`,
  );
  process.exit(1);
}

// By default, glibc keeps freed memory in per-thread arenas. Most of this process's data is in
// short-lived arrays of about 100 KB, so a quarter of its memory would be held by the arenas. With
// two arenas, and large arrays mapped individually, glibc returns that memory to the system. It
// reads these settings only at process start, hence the `execve`, which keeps the process id.
const mallocSettings = { MALLOC_ARENA_MAX: "2", MALLOC_MMAP_THRESHOLD_: "131072" };
const isMallocSet = Object.keys(mallocSettings).some((name) => process.env[name] !== undefined);
if (process.platform === "linux" && process.execve !== undefined && !isMallocSet) {
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  process.execve(process.execPath, command, { ...process.env, ...mallocSettings });
}

// Caches compiled code next to the packages, which halves the time of later starts. Worker threads
// start faster too: they read the variable. If the folder is not writable, nothing is cached.
const cache =
  process.env["NODE_COMPILE_CACHE"] ?? join(import.meta.dirname, "..", "node_modules", ".cache", "hearth");
process.env["NODE_COMPILE_CACHE"] = cache;
enableCompileCache(cache);

// File syncs, compression and DNS lookups share these threads. The default of 4 is too few for a
// log and a bucket.
process.env["UV_THREADPOOL_SIZE"] ??= "8";

const commands = ["storage check", "delete-profiles", "rebuild-index", "recover-metastore"];
const given = process.argv.slice(2);
const words = commands
  .map((name) => name.split(" "))
  .find((name) => name.every((word, index) => given[index] === word));
if (words === undefined && given.length > 0 && !given[0].startsWith("-")) {
  process.stderr.write(`hearth: unknown command "${given[0]}"; the commands are: ${commands.join(", ")}\n`);
  process.exit(2);
}
process.argv.splice(2, words?.length ?? 0);
await import(`../services/standalone/src/${words?.join("-") ?? "main"}.ts`);
