import { defaultsOf, loadSettings } from "@hearth/config";
import type { Clock } from "@hearth/runtime";
import { MetricRegistry, type LogEvent } from "@hearth/telemetry";
import { memoryLogger } from "@hearth/telemetry/testing";
import { describe, expect, it } from "@jest/globals";

import { limitsSettings } from "./limits-schema.ts";
import { runtimeConfigSettings, RuntimeLimits } from "./runtime-limits.ts";

const defaults = { ...defaultsOf(limitsSettings), ingestionRateMb: 10 };

/**
 * Sets up `RuntimeLimits` with in-memory override files that a test can edit, and a fake clock
 * whose `sleep` returns immediately.
 */
class Fixture {
  readonly files: Record<string, string>;
  readonly sleptMs: number[] = [];
  readonly events: LogEvent[];
  readonly registry = new MetricRegistry();
  readonly limits: RuntimeLimits;
  /** A hook that runs whenever the code under test calls `sleep`. */
  onSleep: () => void = () => undefined;

  constructor(files: Record<string, string>) {
    this.files = files;
    const { logger, events } = memoryLogger();
    this.events = events;
    const clock: Clock = {
      nowMs: () => 0,
      nowNanos: () => 0n,
      monotonicMs: () => 0,
      sleep: (ms) => {
        this.sleptMs.push(ms);
        this.onSleep();
        return Promise.resolve();
      },
    };
    const settings = { ...defaultsOf(runtimeConfigSettings), files: Object.keys(files) };
    const readFile = (path: string): Promise<string> => Promise.resolve(this.files[path] ?? "");
    this.limits = new RuntimeLimits(defaults, settings, { clock, logger, registry: this.registry, readFile });
  }

  rateOf(tenant: string): number {
    return this.limits.limitsFor(tenant).ingestionRateMb;
  }

  async lastReloadSucceeded(): Promise<boolean> {
    const { body } = await this.registry.expose();
    return /^pyroscope_runtime_config_last_reload_successful 1$/mu.test(body);
  }
}

describe("RuntimeLimits", () => {
  it("combines the overrides of a tenant with the limits of the process", async () => {
    const fixture = new Fixture({
      a: "overrides: { acme: { ingestion_burst_size_mb: 3 }, big: { ingestion_rate_mb: 99 } }",
    });
    await fixture.limits.start();
    expect(fixture.limits.limitsFor("acme")).toEqual({ ...defaults, ingestionBurstSizeMb: 3 });
    expect(fixture.rateOf("big")).toBe(99);
    expect(fixture.limits.limitsFor("other")).toBe(defaults);
  });

  it("warns once about a limit of Pyroscope that has no effect", async () => {
    const fixture = new Fixture({
      a: "overrides: { a: { profile_id_deterministic: true }, b: { profile_id_deterministic: true } }",
    });
    await fixture.limits.start();
    await fixture.limits.reload();
    expect(fixture.events).toMatchObject([
      { level: "warn", message: expect.stringMatching(/without effect.*: profile_id_deterministic$/u) },
    ]);
  });

  it.each([
    "write_path_compression: gzip",
    "query_sanitize_on_merge: false",
    "query_tree_enabled: true",
    "query_analysis_enabled: false",
    "query_analysis_series_enabled: true",
    "symbolizer: { symbol_ref_trees_enabled: true }",
  ])("applies the overrides beside the ignored %s", async (ignored) => {
    const fixture = new Fixture({ a: `overrides: { acme: { ${ignored}, ingestion_rate_mb: 1 } }` });
    await fixture.limits.start();
    expect([fixture.rateOf("acme"), fixture.events.length]).toEqual([1, 1]);
  });

  it("applies changes of the file", async () => {
    const fixture = new Fixture({
      a: "overrides: { acme: { ingestion_rate_mb: 1 }, gone: { ingestion_rate_mb: 1 } }",
    });
    await fixture.limits.start();
    fixture.files["a"] = "overrides: { acme: { ingestion_rate_mb: 2 } }";
    await fixture.limits.reload();
    expect([fixture.rateOf("acme"), fixture.rateOf("gone")]).toEqual([2, 10]);
    expect(await fixture.lastReloadSucceeded()).toBe(true);
  });

  it("keeps the previous limits if one of the files is invalid, and logs an error", async () => {
    const fixture = new Fixture({ a: "overrides: { acme: { ingestion_rate_mb: 1 } }", b: "" });
    await fixture.limits.start();
    fixture.files["a"] = "overrides: { acme: { ingestion_rate_mb: 2 } }";
    fixture.files["b"] = "overrides: { acme: { nonsense: 2 } }";
    await fixture.limits.reload();
    expect(fixture.rateOf("acme")).toBe(1);
    expect(fixture.events.map(({ level, message }) => ({ level, message }))).toEqual([
      { level: "error", message: "cannot reload overrides, keeping the previous ones" },
    ]);
    expect(await fixture.lastReloadSucceeded()).toBe(false);
    fixture.files["b"] = "";
    await fixture.limits.reload();
    expect(fixture.rateOf("acme")).toBe(2);
    expect(await fixture.lastReloadSucceeded()).toBe(true);
  });

  it("does not drop all overrides while a file is being written", async () => {
    const fixture = new Fixture({ a: "overrides: { acme: { ingestion_rate_mb: 1 } }", b: "" });
    await fixture.limits.start();
    fixture.files["a"] = "\n";
    await fixture.limits.reload();
    expect(fixture.rateOf("acme")).toBe(1);
    expect(await fixture.lastReloadSucceeded()).toBe(false);
    fixture.files["a"] = "overrides: {}";
    await fixture.limits.reload();
    expect(fixture.rateOf("acme")).toBe(10);
    fixture.files["a"] = "";
    await fixture.limits.reload();
    expect(await fixture.lastReloadSucceeded()).toBe(false);
  });

  it("logs whose overrides have changed", async () => {
    const fixture = new Fixture({
      a: "overrides: { acme: { ingestion_rate_mb: 1 }, same: { ingestion_rate_mb: 1 }, gone: {} }",
    });
    await fixture.limits.start();
    fixture.files["a"] =
      "overrides: { acme: { ingestion_rate_mb: 2 }, same: { ingestion_rate_mb: 1 }, new: {} }";
    await fixture.limits.reload();
    await fixture.limits.reload();
    expect(fixture.events).toMatchObject([
      { level: "info", message: "overrides changed", fields: { tenantCount: 3, tenants: "acme,gone,new" } },
    ]);
  });

  it("does not start with invalid overrides", async () => {
    await expect(new Fixture({ a: "nonsense: 1" }).limits.start()).rejects.toThrow(
      "a:1:1: unknown key nonsense",
    );
  });

  it("names the setting and the file if it cannot be read at startup", async () => {
    const fixture = new Fixture({ "limits.yaml": "" });
    Object.defineProperty(fixture.files, "limits.yaml", {
      get() {
        throw Object.assign(new Error("EISDIR: illegal operation"), { code: "EISDIR" });
      },
    });
    await expect(fixture.limits.start()).rejects.toThrow(
      '-runtime-config.file cannot be read: it is a directory, not a file: "limits.yaml"',
    );
  });

  it("reloads periodically until it is stopped", async () => {
    const fixture = new Fixture({ a: "" });
    const stop = new AbortController();
    fixture.onSleep = () => {
      const count = fixture.sleptMs.length;
      fixture.files["a"] = `overrides: { acme: { ingestion_rate_mb: ${count} } }`;
      if (count === 3) stop.abort();
    };
    await fixture.limits.reloadUntil(stop.signal);
    expect(fixture.sleptMs).toEqual([10_000, 10_000, 10_000]);
    expect(fixture.rateOf("acme")).toBe(3);
  });

  it("does not reload without a file", async () => {
    const fixture = new Fixture({});
    await fixture.limits.start();
    await fixture.limits.reloadUntil(new AbortController().signal);
    expect(fixture.sleptMs).toEqual([]);
  });
});

describe("runtimeConfigSettings", () => {
  const schemas = { limits: limitsSettings, runtimeConfig: runtimeConfigSettings };
  const load = (argv: string[]) =>
    loadSettings(schemas, { argv, env: {}, readFile: () => "", versionText: "" });

  it("accept several files", () => {
    expect(load(["-runtime-config.file=a.yaml,b.yaml"])).toMatchObject({
      settings: { runtimeConfig: { files: ["a.yaml", "b.yaml"], reloadPeriodMs: 10_000 } },
    });
  });

  it("reject URLs", () => {
    expect(() => load(["-runtime-config.file=https://x/y"])).toThrow("must name files, not https://x/y");
  });

  it("accept relabeling rules as YAML or JSON in a flag", () => {
    const flag = '-distributor.ingestion-relabeling-rules=[{"action":"labeldrop","regex":"pod"}]';
    expect(load([flag])).toMatchObject({
      settings: { limits: { relabelRules: [{ action: "labeldrop", regex: "pod", separator: ";" }] } },
    });
  });
});
