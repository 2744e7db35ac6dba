import { PassThrough } from "node:stream";
import { describe, expect, it } from "@jest/globals";

import type { ScrapeSettings } from "./config.ts";
import { JsonItems } from "./discovery/json-items.ts";
import type { Get } from "./http/http-get.ts";
import { BaselineMemory, InFlightBudget } from "./scraping/memory.ts";
import { INTERVAL_MS, jobsOf, ONLY_MEMORY, respond, World } from "../test/world.ts";

function podOf(namespace: string, name: string, container: object = {}) {
  return {
    metadata: { name, namespace, resourceVersion: "2" },
    spec: { containers: [{ name: "app", ports: [{ containerPort: 1 }], ...container }] },
    status: { phase: "Running", podIP: `${namespace}-${name}` },
  };
}

function podsOf(namespace: string, count: number) {
  return Array.from({ length: count }, (_, index) => podOf(namespace, String(index)));
}

/** A scraper with a job for each tenant, which watches the given namespaces or else all. */
function startCluster(tenants: Record<string, string[]>, settings: Partial<ScrapeSettings> = {}) {
  const world = new World();
  const pods: unknown[] = [];
  const watches: { stream: PassThrough; sees: (pod: unknown) => boolean }[] = [];
  const counts = { lists: 0 };
  const api: Get = async ({ pathname, searchParams }, signal) => {
    const namespace = /namespaces\/(\w+)/u.exec(pathname)?.[1];
    const sees = (pod: unknown) => !namespace || JSON.stringify(pod).includes(`"namespace":"${namespace}"`);
    if (!searchParams.has("watch")) {
      counts.lists++;
      return respond(JSON.stringify({ items: pods.filter(sees), metadata: { resourceVersion: "1" } }));
    }
    watches.push({ stream: new PassThrough({ signal }), sees });
    return respond(watches.at(-1)!.stream);
  };
  const jobs = Object.entries(tenants).map(([tenant, names]) => ({
    job_name: tenant,
    tenant,
    profiling_config: ONLY_MEMORY,
    kubernetes_sd_configs: [{ role: "pod", namespaces: { names } }],
  }));
  const { list } = world.start(
    {
      jobs: { current: jobsOf(...jobs) },
      connect: ({ bearer_token_file }) => (bearer_token_file ? api : world.program),
    },
    settings,
  );
  const send = (type: string, object: unknown): void => {
    for (const { stream, sees } of watches)
      if (!stream.destroyed && sees(object)) stream.write(`${JSON.stringify({ type, object })}\n`);
  };
  return {
    counts,
    send,
    add(...added: unknown[]): void {
      pods.push(...added);
      for (const pod of added) send("ADDED", pod);
    },
    async settle(tenant: string) {
      for (const ms of [0, 0, INTERVAL_MS, INTERVAL_MS]) await world.clock.advance(ms);
      const { targets, problems } = await list(tenant);
      const namespaces = targets.map(({ instance }) => instance.split("-")[0]!).sort();
      return { namespaces, problems: problems.map(({ message }) => message) };
    },
  };
}

describe.each(["a list", "a watch"])("%s goes on after a pod that", (place) => {
  it.each([
    { name: "is huge", pod: podOf("attic", "bad", { args: ["x".repeat(3 << 20)] }), why: "3145728 bytes" },
    {
      name: "has many values",
      pod: podOf("attic", "bad", { args: Array(60_000).fill(0) }),
      why: "50000 values",
    },
    { name: "has a wrong field", pod: podOf("attic", "bad", { image: 7 }), why: "spec.containers.0.image" },
    { name: "has no spec", pod: { ...podOf("attic", "bad"), spec: null }, why: "field spec" },
  ])("$name", async ({ pod, why }) => {
    const cluster = startCluster({ blue: [] });
    if (place === "a watch") await cluster.settle("blue");
    cluster.add(pod, podOf("shop", "web"));
    const { namespaces, problems } = await cluster.settle("blue");
    expect(namespaces).toEqual(["shop"]);
    expect(problems).toEqual([expect.stringMatching(`attic/bad is skipped.*${why}`)]);
    cluster.send("DELETED", pod);
    expect(await cluster.settle("blue")).toEqual({ namespaces: ["shop"], problems: [] });
    expect(cluster.counts.lists).toBe(1);
  });
});

it.each([
  {
    depth: 2,
    text: String.raw`{"a":{"b":1},"items":[{"c":"}\"\\"},{"d":[{}]}]}`,
    rest: '{"a":{"b":1},"items":[0,0]}',
  },
  { depth: 0, text: `${String.raw`{"c":"}\"\\"}`}\n{"d":[{}]}\n`, rest: "" },
])("finds the items at depth $depth, wherever the chunks end", ({ depth, text, rest }) => {
  const items = new JsonItems(depth);
  const found = [...Buffer.from(text)].flatMap((byte) => [...items.add(Uint8Array.of(byte))]);
  expect(found.map((item) => JSON.parse(item.text) as unknown)).toEqual([{ c: '}"\\' }, { d: [{}] }]);
  expect(items.rest).toBe(rest);
});

it("finds the next event after a broken line", () => {
  const found = [...new JsonItems(0).add(Buffer.from('{"a":["b\n{}\n'))];
  expect(found.map(({ text }) => text)).toEqual(['{"a":["b', "{}"]);
});

describe("the capacity for targets", () => {
  it("is shared by tenants, however many namespaces the first one has", async () => {
    const cluster = startCluster({ red: ["a", "b", "c"], blue: ["blue"] }, { maxTargets: 6 });
    cluster.add(...podsOf("a", 5), ...podsOf("b", 5), ...podsOf("c", 5));
    await cluster.settle("red");
    cluster.add(...podsOf("blue", 5));
    expect((await cluster.settle("blue")).namespaces).toHaveLength(3);
    const { lists } = cluster.counts;
    expect(await cluster.settle("red")).toEqual({
      namespaces: ["a", "b", "c"],
      problems: [expect.stringContaining("some targets are not scraped")],
    });
    expect(cluster.counts.lists).toBe(lists);
  });

  it("is shared by the namespaces of a job, and goes back to a displaced one", async () => {
    const cluster = startCluster({ blue: [] }, { maxTargets: 3 });
    cluster.add(...podsOf("a", 3));
    await cluster.settle("blue");
    cluster.send("ADDED", podOf("b", "web"));
    expect((await cluster.settle("blue")).namespaces).toEqual(["a", "a", "b"]);
    cluster.send("DELETED", podOf("b", "web"));
    expect(await cluster.settle("blue")).toEqual({ namespaces: ["a", "a", "a"], problems: [] });
  });
});

describe.each([
  { name: "tenant", other: { tenant: "blue", group: "b" } },
  { name: "namespace", other: { tenant: "red", group: "b" } },
])("many small profiles make room for a larger one of another $name", ({ other }) => {
  const red = { tenant: "red", group: "a" };

  it("in flight", () => {
    const buffers = new InFlightBudget(100);
    const signals = [...Array.from({ length: 10 }, () => red), other].map((fairnessKey) => {
      const reservation = buffers.reserve(fairnessKey, new AbortController().signal);
      reservation.resize(fairnessKey === red ? 10 : 30);
      return reservation.signal;
    });
    expect([signals.at(-1)!.aborted, signals.filter(({ aborted }) => aborted).length]).toEqual([false, 3]);
  });

  it("as baselines", () => {
    const baselines = new BaselineMemory(100);
    const keep = (fairnessKey: typeof red, sizeBytes: number) => {
      const holder = { fairnessKey, dropBaseline: (): void => void baselines.replace(holder, 0) };
      return baselines.replace(holder, sizeBytes)?.reason;
    };
    for (let count = 0; count < 20; count++) keep(red, 5);
    expect([keep(other, 10), keep(red, 5), baselines.usedBytes]).toEqual([undefined, "baseline_memory", 100]);
  });
});
