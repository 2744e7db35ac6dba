import { createClient, type Transport } from "@connectrpc/connect";
import { PusherService } from "@hearth/proto/push/v1";
import { type Clock, TaskGroup } from "@hearth/runtime";
import type { Routes } from "@hearth/server";
import type { Logger, MetricRegistry } from "@hearth/telemetry";
import type { RunningThreads } from "@hearth/worker-pool";

import { selfProfilerMetrics } from "./metrics.ts";
import type { Profiler } from "./profiler.ts";
import { pprofRoutes } from "./routes.ts";

export interface SelfProfilerDeps {
  readonly clock: Clock;
  readonly threads: RunningThreads;
  readonly registry: MetricRegistry;
  readonly logger: Logger;
}

export interface PushTarget {
  /** Reaches a distributor on behalf of the tenant that gets the profiles. */
  readonly transport: Transport;
  /** The labels of all profiles. Those with an empty value are left out. */
  readonly labels: Readonly<Record<string, string>>;
}

/** The CPU profiler interrupts even idle threads. At 10 ms, that takes 1% of a core per thread. */
const INTERVAL_MICROS = { onRequest: 10_000, continuous: 100_000 };

/** Profiles the process that it runs in. It does nothing until it is asked to. */
export class SelfProfilerService implements AsyncDisposable {
  readonly routes: Routes = pprofRoutes(async (...request) =>
    (await this.#load(INTERVAL_MICROS.onRequest)).record(...request),
  );
  readonly #deps: SelfProfilerDeps;
  readonly #tasks: TaskGroup;
  #profiler: Promise<Profiler> | undefined;

  constructor(deps: SelfProfilerDeps) {
    this.#deps = deps;
    this.#tasks = new TaskGroup((_, error) => deps.logger.error("self-profiling has stopped", { error }));
  }

  /** Profiles the process continuously, until the service is closed. */
  startPushing(target: PushTarget): void {
    this.#tasks.spawn("self-profiling", (stop) => this.#pushUntil(target, stop));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#tasks.stop();
    await (await this.#profiler)?.[Symbol.asyncDispose]();
  }

  /**
   * The first caller, a request or continuous profiling, decides the sampling interval for both.
   */
  #load(intervalMicros: number): Promise<Profiler> {
    return (this.#profiler ??= import("./profiler.ts").then(
      ({ Profiler }) => new Profiler({ ...this.#deps, intervalMicros }),
    ));
  }

  async #pushUntil({ transport, labels }: PushTarget, stop: AbortSignal): Promise<void> {
    const { logger, registry } = this.#deps;
    const metrics = selfProfilerMetrics(registry);
    const pusher = createClient(PusherService, transport);
    const profiler = await this.#load(INTERVAL_MICROS.continuous);
    for await (const recording of profiler.recordUntil(stop)) {
      const pairs = Object.entries({
        ...labels,
        __name__: recording.name === "profile" ? "process_cpu" : "memory",
      })
        .filter(([, value]) => value !== "")
        .map(([name, value]) => ({ name, value }));
      try {
        const rawProfile = await profiler.convert(recording, stop);
        await pusher.push({ series: [{ labels: pairs, samples: [{ rawProfile }] }] }, { signal: stop });
        metrics.pushes.inc({ result: "success" });
      } catch (error) {
        if (stop.aborted) return;
        metrics.pushes.inc({ result: "failure" });
        logger.warn("could not store a profile of this process", { error });
      }
    }
  }
}
