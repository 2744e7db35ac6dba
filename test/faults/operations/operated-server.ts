import { globSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { systemClock } from "@hearth/runtime";

import { Tenant, TYPE } from "../../integration/deletion/deletion-client.ts";
import { longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { waitUntil } from "../../support/wait-until.ts";

const CLOCK = new URL("settable-clock.mjs", import.meta.url).href;
/** The value of each profile that `Tenant.push` sends. */
const PROFILE_VALUE = 7;

/**
 * A server with a settable clock, which can be restarted on the same folder. It compacts at once.
 */
export class OperatedServer implements AsyncDisposable {
  readonly #folder = temporaryFolder("mishap");
  #process: ServerProcess | undefined;
  #aheadMs = 0;

  constructor() {
    this.setClock(0);
    this.setCleanupDelay("1s");
    this.setOverrides({});
  }

  get process(): ServerProcess {
    return this.#process!;
  }

  get tenant(): Tenant {
    return new Tenant(this.process.url, "anonymous");
  }

  get nowMs(): number {
    return systemClock.nowMs() + this.#aheadMs;
  }

  path(name: string): string {
    return join(this.#folder.path, name);
  }

  setClock(aheadMs: number): void {
    this.#aheadMs = aheadMs;
    this.#write("clock", aheadMs);
  }

  setCleanupDelay(cleanupdelay: string, more: object = {}): void {
    this.#write("config.yaml", { metastore: { cleanupdelay, ...more } });
  }

  setOverrides(limits: object): void {
    this.#write("overrides.yaml", { overrides: { anonymous: limits } });
  }

  async start(...flags: string[]): Promise<void> {
    await this.stop();
    this.#process = await ServerProcess.start({
      dir: this.#folder.path,
      env: { NODE_OPTIONS: `--import=${CLOCK}`, CLOCK_FILE: this.path("clock") },
      flags: [
        `-config.file=${this.path("config.yaml")}`,
        `-runtime-config.file=${this.path("overrides.yaml")}`,
        "-runtime-config.reload-period=1s",
        "-validation.reject-older-than=0",
        "-query-frontend.change-check-interval=0",
        "-compaction-worker.start-delay=0s",
        "-compaction-worker.job-poll-interval=200ms",
        "-compaction-worker.niceness=0",
        "-metastore.compaction-lone-block-age=1s",
        "-metastore.index.cleanup-interval=1s",
        ...longPushTimeouts,
        ...flags,
      ],
    });
  }

  async stop(): Promise<void> {
    await this.#process?.kill("SIGTERM");
  }

  /** Returns how many profiles a query finds. The default range is the last day. */
  async profileCount(
    range = { start: this.nowMs - 86_400_000, end: this.nowMs + 1_000 },
    tenant = this.tenant,
  ): Promise<number> {
    const query = { ...range, profileTypeID: TYPE, labelSelector: "{}" };
    const response = await tenant.call("querier.v1.QuerierService/SelectMergeStacktraces", query);
    return Number((response as { flamegraph?: { total?: string } }).flamegraph?.total ?? 0) / PROFILE_VALUE;
  }

  segments(): string[] {
    return globSync(this.path("bucket/segments/**/block.bin"));
  }

  untilMerged(minLevel = 3): Promise<void> {
    return this.until(`all blocks have reached level ${minLevel}, and no job is left`, async () => {
      const page = await fetch(`${this.process.url}/compaction`, { headers: { accept: "application/json" } });
      const { levels, jobCount = 0 } = (await page.json()) as {
        levels: { level: number }[];
        jobCount?: number;
      };
      return jobCount === 0 && levels.length > 0 && levels.every(({ level }) => level >= minLevel);
    });
  }

  untilMetric(line: RegExp): Promise<void> {
    return this.until(line.source, async () =>
      line.test(await (await fetch(`${this.process.url}/metrics`)).text()),
    );
  }

  until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    return waitUntil(condition, { timeoutMs: 90_000, what: () => `${what}\n${this.process.logs}` });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    this.#folder.remove();
  }

  /** The server may read the file at any moment, so it is replaced in one step. */
  #write(name: string, value: unknown): void {
    writeFileSync(this.path("new"), JSON.stringify(value));
    renameSync(this.path("new"), this.path(name));
  }
}
