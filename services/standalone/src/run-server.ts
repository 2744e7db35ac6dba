import { DiskError } from "@hearth/errors";
import { StorageError } from "@hearth/object-store";
import { systemClock } from "@hearth/runtime";
import { registerOutageRoutes, type Outage } from "@hearth/server";

import { HearthProcess, type StartOptions } from "./hearth-process.ts";
import type { HearthSettings } from "./settings.ts";

/** How long to wait between startup attempts while a data directory or the bucket is unusable. */
const RETRY_MS = 2_000;

/**
 * Runs the server until it is asked to stop.
 *
 * If a disk is full, read-only or inaccessible, the server reports the problem and restarts once
 * the disk works again. The restart happens inside this process, and is as safe as restarting after
 * a crash, since nothing else has touched the files. Similarly, if a remote bucket is unusable at
 * startup, the server waits until the bucket works.
 *
 * @returns the exit code.
 */
export async function runServer(
  settings: HearthSettings,
  options: StartOptions,
  stop: AbortSignal,
): Promise<number> {
  await using placeholder = new OutageListener(settings, options);
  const beforeListening = (): Promise<void> => placeholder.close();
  for (;;) {
    const outcome = await runOnce(new HearthProcess(settings, { ...options, beforeListening }), stop);
    if (typeof outcome === "number") return outcome;
    if (outcome === "restart") continue;
    await placeholder.report(outcome);
    await systemClock.sleep(RETRY_MS, stop).catch(() => undefined);
    if (stop.aborted) return 0;
  }
}

async function runOnce(hearth: HearthProcess, stop: AbortSignal): Promise<number | "restart" | Outage> {
  await using _ = hearth;
  try {
    await hearth.start();
  } catch (error) {
    if (error instanceof DiskError || error instanceof StorageError) return error;
    throw error;
  }
  // Without this `await`, the `using` declaration above would dispose of `hearth` while it is still
  // running.
  return await hearth.runUntil(stop);
}

/**
 * A placeholder that listens on the public port while the server is unable to start. It tells
 * health probes, users and agents why the server is unavailable.
 */
class OutageListener implements AsyncDisposable {
  readonly #settings: HearthSettings;
  readonly #options: StartOptions;
  #listener: HearthProcess | undefined;
  #failure: Outage | undefined;

  constructor(settings: HearthSettings, options: StartOptions) {
    this.#settings = settings;
    this.#options = { ...options, warnings: [], tracing: undefined };
  }

  /**
   * Records a startup failure and starts the placeholder listener, unless the listener is already
   * running. The failure is also printed to standard error if it differs from the previous failure.
   */
  async report(failure: Outage): Promise<void> {
    const { report } = failure;
    if (report !== this.#failure?.report) {
      process.stderr.write(`hearth: ${report}; retrying until it works\n`);
    }
    this.#failure = failure;
    if (this.#listener) return;
    this.#listener = new HearthProcess(this.#settings, this.#options);
    const deps = { outage: () => this.#failure ?? failure, retryAfterMs: RETRY_MS };
    await this.#listener.listenOnly((app) => registerOutageRoutes(app, deps));
  }

  async close(): Promise<void> {
    await this.#listener?.[Symbol.asyncDispose]();
    this.#listener = undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}
