/*
 * This script is loaded into every Node.js process and thread that the `exec` command starts,
 * through `NODE_OPTIONS`. It uses the inspector, because Node.js 20 rejects `--cpu-prof` in that
 * variable, and because only the running process knows the source maps of code that was compiled in
 * memory.
 *
 * Each thread creates `PID-THREAD.running` beside the script, and removes it once it has written a
 * `ThreadRecord`. The script is text, since it runs in the user's version of Node.js.
 */

/**
 * The part of V8's CPU profile that we use. Lines and columns start at 0, except in
 * `positionTicks`.
 */
export interface CpuProfile {
  /** A node comes before its children. */
  readonly nodes: readonly CpuNode[];
  readonly startTime: number;
  readonly endTime: number;
  readonly samples: readonly number[];
  /** The microseconds before each sample. */
  readonly timeDeltas: readonly number[];
}

export interface CpuNode {
  readonly id: number;
  readonly callFrame: {
    readonly functionName: string;
    readonly scriptId: string;
    readonly url: string;
    readonly lineNumber: number;
    readonly columnNumber: number;
  };
  readonly children?: readonly number[];
  readonly positionTicks?: readonly { readonly line: number; readonly ticks: number }[];
}

export interface ThreadRecord {
  readonly pid: number;
  /** A launcher, such as npm, has no profile. */
  readonly profile?: CpuProfile;
  /** The `sourceMappingURL` of each script ID. It is empty if the script has none. */
  readonly mapUrls: Readonly<Record<string, string>>;
  /** The CPU time of the whole process, and its part during the profile. Workers have neither. */
  readonly cpuMicros?: { readonly total: number; readonly recorded: number };
  /** The CPU time of this thread alone during the profile, if the system tells. */
  readonly threadMicros?: number;
}

export const RECORDER_FILE = "hearth-recorder.cjs";

/*
 * To save its profile, a process must catch the signals that would end it. But a handler runs only
 * when the event loop turns, so an endless loop would ignore them. This script runs in a second
 * thread, which receives the signals too, interrupts a main thread that does not react, and then
 * lets the signal take its course. Node.js has no public way to receive signals in a thread. If the
 * internal binding that we use fails, only the handler acts.
 */
const SIGNAL_WATCH = String.raw`
const { parentPort, workerData: { names, state, SEEN, RELEASED, timeoutMs } } = require("worker_threads");
const { Signal } = require("internal/test/binding").internalBinding("signal_wrap");
const REACTION_MS = 200;
let count = 0;
const handles = names.map((name, index) => {
  const handle = new Signal();
  handle.onsignal = () => setTimeout(enforce, REACTION_MS, name, index, ++count);
  handle.start(require("os").constants.signals[name]);
  return handle;
});
count = state[SEEN];

function enforce(name, index, number) {
  if (state[SEEN] >= number || state[index] > 0) return;
  // Native code cannot be interrupted.
  setTimeout(() => state[RELEASED] || process.kill(process.pid, "SIGKILL"), timeoutMs);
  const session = new (require("inspector").Session)();
  session.connectToMainThread();
  session.post("Runtime.evaluate", { expression: "process[Symbol.for('hearth.release')]()" }, () => {
    session.disconnect();
    process.kill(process.pid, name);
  });
}

parentPort.on("message", () => {
  for (const handle of handles) handle.stop();
  Atomics.store(state, RELEASED, 1);
  Atomics.notify(state, RELEASED);
});
`;

export const RECORDER = String.raw`"use strict";
const fs = require("fs");
const threads = require("worker_threads");
const LAUNCHER = /[\\/](?:(?:np[mx]-cli|pnp[mx]|yarn(?:-[\d.]+)?|corepack|cross-env)\.[cm]?js|tsx[\\/]dist[\\/]cli\.mjs)$/;
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"];
const SAVE_TIMEOUT_MS = 3000;
const { pid } = process;
const { isMainThread, threadId } = threads;
const marker = __dirname + "/" + pid + "-" + threadId + ".running";
const cpuMicros = () => process.cpuUsage().user + process.cpuUsage().system;
// Indexes into state. Its earlier elements count the program's own handlers of each signal.
const [SEEN, RELEASED] = [SIGNALS.length, SIGNALS.length + 1];
const state = new Int32Array(new SharedArrayBuffer(4 * (RELEASED + 1)));
let session, startMicros, threadStartMicros, isSaved, watch;

function threadMicros() {
  const usage = process.threadCpuUsage?.();
  if (usage) return usage.user + usage.system;
  return attempt(() => parseInt(fs.readFileSync("/proc/thread-self/schedstat", "latin1")) / 1000);
}

// The program must go on whatever happens here. The command notices that a profile is missing.
function attempt(action) {
  try {
    return action();
  } catch {}
}

// A session with the own thread responds at once.
function post(method, params) {
  let result;
  session.post(method, params, (_, value) => (result = value));
  return result;
}

function save() {
  if (isSaved) return;
  isSaved = true;
  const record = { pid, mapUrls: {} };
  const recorded = session ? cpuMicros() - startMicros : 0;
  if (session) {
    record.threadMicros = threadMicros() - threadStartMicros || undefined;
    record.profile = post("Profiler.stop").profile;
    const used = new Set(record.profile.nodes.map((node) => node.callFrame.scriptId));
    session.on("Debugger.scriptParsed", ({ params }) => {
      if (used.has(params.scriptId)) record.mapUrls[params.scriptId] = params.sourceMapURL || "";
    });
    post("Debugger.enable");
    post("Debugger.disable");
    saveWorkers();
  }
  if (isMainThread) record.cpuMicros = { total: cpuMicros(), recorded };
  fs.writeFileSync(marker, JSON.stringify(record));
  fs.renameSync(marker, marker + "." + process.hrtime().join("-") + ".json");
}

// A worker that is ended from outside gets no event, but the inspector can interrupt it.
function saveWorkers(id) {
  const prefix = pid + "-" + (id === undefined ? "" : id + ".");
  const isRunning = (name) => name.startsWith(prefix) && name.endsWith(".running") && !name.endsWith("-0.running");
  const isWaiting = () => fs.readdirSync(__dirname).some(isRunning);
  if (!isMainThread || !isWaiting()) return;
  const params = { expression: "process[Symbol.for('hearth.save')](" + id + ")" };
  const message = JSON.stringify({ id: 1, method: "Runtime.evaluate", params });
  const workers = [];
  session.on("NodeWorker.attachedToWorker", (event) => workers.push(event.params.sessionId));
  post("NodeWorker.enable", { waitForDebuggerOnStart: false });
  for (const sessionId of workers) post("NodeWorker.sendMessageToWorker", { sessionId, message });
  for (let waitedMs = 0; waitedMs < SAVE_TIMEOUT_MS && isWaiting(); waitedMs += 5)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
  post("NodeWorker.disable");
  session.removeAllListeners("NodeWorker.attachedToWorker");
}

function before(object, name, action) {
  const original = object[name];
  object[name] = function (...args) {
    attempt(() => action.apply(this, args));
    return original.apply(this, args);
  };
}

function onSignal(signal) {
  process.kill(pid, signal);
}

function isHandled(signal) {
  return process.rawListeners(signal).some((each) => each !== onSignal);
}

function watchSignals() {
  process.on("newListener", (name, listener) => listener !== onSignal && state[SIGNALS.indexOf(name)]++);
  process.on("removeListener", (name, listener) => listener !== onSignal && state[SIGNALS.indexOf(name)]--);
  process[Symbol.for("hearth.release")] = release;
  const workerData = { names: SIGNALS, state, SEEN, RELEASED, timeoutMs: SAVE_TIMEOUT_MS };
  const execArgv = ["--expose-internals", "--no-warnings"];
  watch = new threads.Worker(${JSON.stringify(SIGNAL_WATCH)}, { eval: true, env: {}, execArgv, workerData });
  watch.on("error", () => (watch = undefined)).unref();
}

// Saves the profile, and gives the signals their default action again.
function release() {
  watch?.postMessage("release");
  attempt(save);
  for (const each of SIGNALS) process.off(each, onSignal);
  if (watch) Atomics.wait(state, RELEASED, 0, SAVE_TIMEOUT_MS);
}

function saveAtEnd() {
  const { emit } = process;
  process.emit = function (name, ...args) {
    if (name === "worker" && args[0] === watch) return false;
    if (SIGNALS.includes(name)) state[SEEN]++;
    // Libraries end the process only if theirs is the only handler, so ours steps aside for them.
    const stepsAside = isMainThread && SIGNALS.includes(name) && isHandled(name);
    if (stepsAside) process.off(name, onSignal);
    try {
      return emit.call(this, name, ...args);
    } finally {
      if (name === "exit") attempt(save);
      if (stepsAside && !isSaved) process.on(name, onSignal);
    }
  };
  if (!isMainThread) return;
  for (const signal of SIGNALS) process.on(signal, onSignal);
  attempt(watchSignals);
  before(process, "reallyExit", save);
  before(process, "kill", (target, given = "SIGTERM") => {
    const signal = { 1: "SIGHUP", 2: "SIGINT", 9: "SIGKILL", 15: "SIGTERM" }[given] ?? given;
    if (target !== pid || !(signal === "SIGKILL" || (SIGNALS.includes(signal) && !isHandled(signal)))) return;
    release();
  });
}

// After a signal, tsx gives its child only 60 ms to react, which is too short for a busy one.
function delayKills() {
  const { prototype } = require("child_process").ChildProcess;
  const { kill } = prototype;
  prototype.kill = function (signal) {
    if (signal !== "SIGKILL") return kill.call(this, signal);
    setTimeout(() => kill.call(this, signal), SAVE_TIMEOUT_MS).unref();
    return true;
  };
}

attempt(() => {
  fs.writeFileSync(marker, "");
  saveAtEnd();
  if (isMainThread && LAUNCHER.test(attempt(() => fs.realpathSync(process.argv[1])))) return delayKills();
  process[Symbol.for("hearth.save")] = (id = threadId) => id === threadId && attempt(save);
  before(threads.Worker.prototype, "terminate", function () {
    saveWorkers(this.threadId);
  });
  session = new (require("inspector").Session)();
  session.connect();
  post("Profiler.enable");
  post("Profiler.start");
  startMicros = cpuMicros();
  threadStartMicros = threadMicros();
});
`;
