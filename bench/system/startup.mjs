// Measures how long the container image takes to become ready, and how much memory it uses when
// idle. Pipe this file into a container that has a writable /tmp. Any flags go to the server:
//
//   docker run --rm --interactive --entrypoint node IMAGE - [FLAGS] < bench/system/startup.mjs
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

const RUNS = 5;
const IDLE_MS = 20_000;

const cwd = mkdtempSync("/tmp/startup-");
const isReady = () =>
  fetch("http://127.0.0.1:4040/ready").then(
    ({ ok }) => ok,
    () => false,
  );

if (await isReady()) throw new Error("another server is already listening on port 4040");
for (let run = 1; run <= RUNS; run++) {
  const startMs = performance.now();
  const server = spawn("hearth", process.argv.slice(2), { cwd, stdio: "ignore" });
  while (!(await isReady())) {
    if (server.exitCode !== null) throw new Error(`the server exited with code ${server.exitCode}`);
    await setTimeout(50);
  }
  console.log(`ready after ${Math.round(performance.now() - startMs)} ms`);
  if (run === RUNS) {
    await setTimeout(IDLE_MS);
    const kibibytes = /VmRSS:\s*(\d+)/u.exec(readFileSync(`/proc/${server.pid}/status`, "utf8"))[1];
    console.log(`${Math.round((kibibytes * 1024) / 1e6)} MB resident when idle`);
  }
  server.kill();
  await once(server, "exit");
}
