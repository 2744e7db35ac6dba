import { Resolver } from "node:dns/promises";
import { ReloadingFile } from "@hearth/config";
import type { ServiceRegistration } from "@hearth/rpc";
import { KeyedSemaphore } from "@hearth/runtime";
import { IDLE_TIMEOUT_MS, type TaskThreads, WorkerPool } from "@hearth/worker-pool";

import type { ScrapeSettings } from "./config.ts";
import type * as tasks from "./delta/scrape-worker.ts";
import { httpGet } from "./http/http-get.ts";
import { parseJobs, type JobConfig, type JobDefaults } from "./jobs/job-config.ts";
import { Scraper, type ScraperDeps } from "./scraper.ts";

export interface ScraperService extends AsyncDisposable {
  /** The RPC service for the internal port. */
  readonly service: ServiceRegistration;
  start(): void;
}

/** A compressed profile takes about this many times its size while it is decoded. */
const MEMORY_PER_BYTE = 24;
const DNS_TIMEOUT_MS = 2000;

/**
 * Reads the jobs, and creates a scraper with real sockets.
 *
 * @throws {FailedPreconditionError} if the jobs are invalid.
 */
export async function openScraper(
  settings: ScrapeSettings & JobDefaults,
  deps: Omit<ScraperDeps, "connect" | "resolver" | "prepare" | "jobs"> & {
    readonly threads: TaskThreads;
  },
): Promise<ScraperService> {
  const parse = (text: string): JobConfig[] => parseJobs(text, settings);
  const jobs =
    settings.configFile === ""
      ? { current: parse("") }
      : await ReloadingFile.open({ flag: "-scrape.config-file", path: settings.configFile, parse });
  const resources = new AsyncDisposableStack();
  const entry = new URL("./delta/scrape-worker.ts", import.meta.url);
  // Each target has at most one task at a time, and `-scrape.max-buffer-memory` bounds their size.
  const pool = resources.use(
    new WorkerPool<typeof tasks>(
      {
        entry,
        maxQueued: settings.maxTargets,
        // Targets may be scraped as rarely as once a minute.
        idleTimeoutMs: IDLE_TIMEOUT_MS,
        predict: (_, inputBytes) => ({
          kind: "upload",
          bytes: MEMORY_PER_BYTE * inputBytes,
          minBytes: inputBytes,
        }),
      },
      deps.threads,
    ),
  );
  // The pool is fair to tenants. We pass it only a few tasks from each group (a job and namespace)
  // at a time, so that a tenant's groups are served fairly too.
  const groups = new KeyedSemaphore({ perKey: settings.workerThreads + 1, total: settings.maxTargets });
  const resolver = new Resolver({ timeout: DNS_TIMEOUT_MS, tries: 2 });
  const scraper = new Scraper(settings, {
    ...deps,
    jobs,
    resolver,
    connect: (config, baseDir) => httpGet(config, baseDir, deps.clock),
    prepare: (task, { tenant, group }, signal) =>
      groups.run(group, () => pool.run("prepare", task, [task.body.buffer], signal, tenant), signal),
  });
  resources.use(scraper);
  return {
    service: scraper.service,
    start: () => scraper.start(),
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}
