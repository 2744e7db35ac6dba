/**
 * A process with a busy thread, an idle thread and the routes of the self-profiler. It prints its
 * URL, and runs until it is killed. `POST /TASK` starts one of the known tasks.
 */
import { systemClock } from "@hearth/runtime";
import { SelfProfilerService } from "@hearth/self-profiler";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { RunningThreads, Threads, WorkerPool } from "@hearth/worker-pool";
import { fastify } from "fastify";

import type * as tasks from "./known-work.ts";

const { signal } = new AbortController();
const threads = new RunningThreads();
const [busy, idle, late] = [pool("busy"), pool("idle"), pool("late")];
await Promise.all([busy, idle].map((each) => each.run("nothing", undefined, [], signal)));

const deps = { clock: systemClock, threads, registry: new MetricRegistry(), logger: noopLogger };
const app = fastify();
await new SelfProfilerService(deps).routes(app);
app.post("/burn", () => busy.run("burn", 6_000, [], signal));
app.post("/allocate", () => busy.run("allocate", undefined, [], signal).then(() => ""));
app.post("/burn-in-new-thread", () => late.run("burn", 1_500, [], signal));
app.post("/end-threads", async () => {
  for (let i = 0; i < 10; i++) {
    const ended = pool("ended").run("burn", 60_000, [], AbortSignal.timeout(50 * (i + 1)));
    await ended.catch(() => undefined);
  }
  return "";
});
process.stdout.write(await app.listen({ host: "127.0.0.1", port: 0 }));

function pool(role: string): WorkerPool<typeof tasks> {
  const settings = {
    entry: new URL("./known-work.ts", import.meta.url),
    maxQueued: 1,
    endsAbandonedTasks: true,
  };
  return new WorkerPool(settings, new Threads({ role, maxThreads: 1, idleTimeoutMs: 600_000 }));
}
