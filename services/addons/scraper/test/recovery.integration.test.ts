import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { MemoryLimitError } from "@hearth/errors";
import { afterAll, describe, expect, it } from "@jest/globals";

import { prepareScrape } from "../src/delta/prepare-scrape.ts";
import type { Get } from "../src/http/http-get.ts";
import { INTERVAL_MS, jobsOf, ONLY_MEMORY, respond, World } from "./world.ts";

const root = mkdtempSync(join(tmpdir(), "targets-"));
afterAll(() => rmSync(root, { recursive: true }));

function hosts(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, index) => `${prefix}-${index}`);
}

function groupsOf(names: readonly string[]) {
  return [{ targets: names.map((name) => `${name}:1`) }];
}

function podOf(name: string) {
  return {
    metadata: { name, namespace: "shop" },
    spec: { containers: [{ name: "app", ports: [{ containerPort: 1 }] }] },
    status: { phase: "Running", podIP: name },
  };
}

const KINDS = ["static", "file", "dns", "kubernetes"] as const;

/** A scraper with room for 10 targets, whose job `shop` finds its hosts in the given way. */
class Fleet {
  readonly world = new World();
  /** The jobs of other tenants. */
  others: object[] = [];
  podListCount = 0;
  readonly #kind;
  readonly #file = join(mkdtempSync(join(root, "fleet-")), "targets.json");
  readonly #started;
  #hosts: string[] = [];
  #watch: PassThrough | undefined;

  constructor(kind: (typeof KINDS)[number]) {
    this.#kind = kind;
    this.deploy([]);
    const reload = async (): Promise<boolean> => {
      jobs.current = jobsOf(...this.others, this.#job());
      return true;
    };
    const jobs = { current: jobsOf(this.#job()), reload };
    this.#started = this.world.start(
      {
        jobs,
        resolver: { resolveSrv: async () => [], resolve4: async () => this.#hosts, resolve6: async () => [] },
        connect: ({ bearer_token_file }) => (bearer_token_file ? this.#api : this.world.program),
      },
      { maxTargets: 10 },
    );
  }

  /** As in a rolling update, the new hosts appear before the old ones go. */
  deploy(names: string[]): void {
    for (const [type, changed] of Object.entries({ ADDED: names, DELETED: this.#hosts }))
      for (const name of changed) this.#watch?.write(`${JSON.stringify({ type, object: podOf(name) })}\n`);
    writeFileSync(`${this.#file}.new`, JSON.stringify(groupsOf(names)));
    renameSync(`${this.#file}.new`, this.#file);
    this.#hosts = names;
  }

  /** Lets a minute pass, and returns the job's hosts and problems. */
  async settle(): Promise<string[]> {
    for (let second = 0; second < 60; second++) {
      await this.world.clock.advance(1000);
      // Files are read in real time, so virtual time has to wait for them.
      while (process.getActiveResourcesInfo().some((name) => /^(?:FSReq|.*CloseReq)/u.test(name)))
        await this.world.clock.advance(0);
    }
    const { targets, problems } = await this.#started.list();
    const names = targets.map(({ instance }) => instance.replace(":1", "")).sort();
    return [...names, ...problems.map(({ reason }) => reason)];
  }

  #job(): object {
    const discoveries = {
      static: { static_configs: groupsOf(this.#hosts) },
      file: { file_sd_configs: [{ files: [this.#file] }] },
      dns: { dns_sd_configs: [{ names: ["shop"], type: "A", port: 1, refresh_interval: "59s" }] },
      kubernetes: { kubernetes_sd_configs: [{ role: "pod" }] },
    };
    return { job_name: "shop", profiling_config: ONLY_MEMORY, ...discoveries[this.#kind] };
  }

  readonly #api: Get = async ({ searchParams }, signal) => {
    if (searchParams.has("watch")) return respond((this.#watch = new PassThrough({ signal })));
    this.podListCount++;
    return respond(JSON.stringify({ items: this.#hosts.map(podOf), metadata: { resourceVersion: "1" } }));
  };
}

describe.each(KINDS)("with %s discovery, the scraper takes up", (kind) => {
  it("targets that replace others, although both together exceed the limit", async () => {
    const fleet = new Fleet(kind);
    for (const names of [hosts("old", 8), hosts("new", 8), hosts("newer", 10)]) {
      fleet.deploy(names);
      expect(await fleet.settle()).toEqual(names);
    }
  });

  it("the targets that it had no capacity for, as another tenant frees it", async () => {
    const fleet = new Fleet(kind);
    fleet.others = ["bank", "mail"].map((name) => ({
      job_name: name,
      tenant: name,
      profiling_config: ONLY_MEMORY,
      static_configs: groupsOf(hosts(name, 4)),
    }));
    await fleet.settle();
    fleet.deploy(hosts("shop", 8));
    expect(await fleet.settle()).toEqual([...hosts("shop", 3), "too_many_targets"]);
    fleet.others.pop();
    expect(await fleet.settle()).toEqual([...hosts("shop", 6), "too_many_targets"]);
    fleet.others.pop();
    expect(await fleet.settle()).toEqual(hosts("shop", 8));

    // A running target has kept its baseline, so only its first scrape is not stored.
    const { fetched, stored } = fleet.world;
    expect([...stored.values()].filter(({ instance }) => instance === "shop-0:1")).toHaveLength(
      fetched.filter((url) => url.includes("shop-0")).length - 1,
    );
  });
});

it.each([
  { name: "all of them fit", count: 5 },
  { name: "there is still no capacity", count: 12 },
])("pods are not listed again while $name", async ({ count }) => {
  const fleet = new Fleet("kubernetes");
  fleet.deploy(hosts("shop", count));
  await fleet.settle();
  expect(fleet.podListCount).toBe(1);
});

it.each(["target", "thread", "distributor"])(
  "every allocation is stored once after the %s has failed for a while",
  async (part) => {
    const world = new World();
    let failing = "";
    const job = { job_name: "shop", profiling_config: ONLY_MEMORY, static_configs: groupsOf(["shop"]) };
    const { list } = world.start({
      jobs: { current: jobsOf(job) },
      connect: () => async (url, signal) =>
        failing === "target" ? respond("", 503) : world.program(url, signal),
      async prepare(task) {
        if (failing === "thread") throw new MemoryLimitError({ usedBytes: 2, limitBytes: 1 });
        return prepareScrape(task);
      },
    });
    const storedIntervals = [];
    for (failing of ["", part, "", ""]) {
      world.isDistributorDown = failing === "distributor";
      await world.clock.advance(2 * INTERVAL_MS);
      storedIntervals.push(
        [...world.stored.values()].reduce((sum, { bytes }) => sum + bytes, 0) / INTERVAL_MS,
      );
    }
    expect(storedIntervals).toEqual([1, 1, 5, 7]);
    expect(await list()).toMatchObject({ targetCount: 1, failingCount: 0, problems: [] });
  },
);
