/*
 * Preloaded into a server, this makes one task of the tenant "red-FAULT" misbehave whenever a test
 * has created the file "ROLE-red-FAULT" in the folder PLANTED_FAULTS. ROLE is that of a thread.
 */
const { existsSync, rmSync } = require("node:fs");
const { registerHooks } = require("node:module");
const { isMainThread, threadName } = require("node:worker_threads");

/** The last line of `Progress.begin`, which runs whenever a thread starts a task. */
const BEGINNING = "this.step(0)";

const FAULTS = {
  loop() {
    for (;;);
  },
  allocate() {
    for (const kept = []; ;) kept.push(Buffer.alloc(4 * 2 ** 20, 1));
  },
  crash() {
    process.exit(1);
  },
};

if (!isMainThread) {
  globalThis.misbehave = (fairnessKey) => {
    const path = `${process.env.PLANTED_FAULTS}/${threadName}-${fairnessKey}`;
    if (!existsSync(path)) return;
    rmSync(path, { force: true });
    FAULTS[fairnessKey.replace("red-", "")]();
  };
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context);
      const source = Buffer.from(loaded.source ?? "").toString();
      if (!source.includes(BEGINNING)) return loaded;
      return { ...loaded, source: source.replace(BEGINNING, `${BEGINNING}; misbehave(fairnessKey)`) };
    },
  });
}
