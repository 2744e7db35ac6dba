// Plays the role that its argument names. The parent starts most of the others, and fails if the
// profiler has changed how one of them ends.
const assert = require("node:assert");
const { fork, spawnSync } = require("node:child_process");
const events = require("node:events");
const { readFileSync } = require("node:fs");
const { runInThisContext } = require("node:vm");
const { parentPort, Worker, workerData } = require("node:worker_threads");

/** Uses CPU time rather than time on the clock, so that a busy machine changes nothing. */
function work(ms = 60) {
  const start = process.cpuUsage();
  for (let used = 0; used < 1000 * ms;) {
    const { user, system } = process.cpuUsage(start);
    used = user + system;
  }
}

const run = (role, options) => spawnSync(process.execPath, [__filename, role], options);
const stay = () => setInterval(() => {}, 1000);

const roles = {
  async parent() {
    assert.equal(run("exits").status, 3);
    assert.equal(run("killsItself").signal, "SIGTERM");
    for (const role of ["isKilled", "isStuck"]) {
      const child = fork(__filename, [role]);
      await events.once(child, "message");
      child.kill();
      assert.deepEqual(await events.once(child, "exit"), [null, "SIGTERM"]);
    }
    for (const [role, end] of Object.entries({ isTerminated: "terminate", isLeftBehind: "unref" })) {
      const worker = new Worker(__filename, { workerData: role });
      await events.once(worker, "message");
      await worker[end]();
    }
    // The first generated line comes from line 40.
    const map = btoa(JSON.stringify({ version: 3, sources: ["app.ts"], names: [], mappings: "AAuCA" }));
    // Tools would take the comment for this file's own, if it appeared in one piece.
    const comment = ["//# source", "MappingURL"].join("");
    const code = `(function compiled(work) { work(); })\n${comment}=data:application/json;base64,${map}`;
    roles.compiled = runInThisContext(code, { filename: "/shop/app.js" });
    roles.compiled(work);
  },
  exits() {
    work();
    process.exit(3);
  },
  killsItself() {
    work();
    process.kill(process.pid, "SIGTERM");
  },
  isKilled() {
    // tsx and signal-exit end the process like this, if theirs is the only handler.
    process.prependListener("SIGTERM", () => {
      if (process.listenerCount("SIGTERM") === 1) process.removeAllListeners("SIGTERM").kill(process.pid);
    });
    work();
    stay();
    process.send("ready");
  },
  isStuck() {
    work(400);
    process.send("ready");
    for (;;) work();
  },
  readsSize() {
    work(Number(readFileSync("size", "utf8")));
  },
  isTerminated() {
    work();
    stay();
    parentPort.postMessage("ready", []);
  },
  isLeftBehind() {
    work();
    stay();
    parentPort.postMessage("ready", []);
  },
  hidesWork() {
    run("isHidden", { env: {} });
  },
  isHidden() {
    work(600);
  },
};

void roles[workerData ?? process.argv[2]]();
