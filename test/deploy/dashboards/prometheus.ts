import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { systemClock } from "@hearth/runtime";
import { freePorts } from "@hearth/testing";

import { findProgram } from "../../support/commands.ts";
import { waitUntil } from "../../support/wait-until.ts";

export const SCRAPE_SECONDS = 5;

export interface Target {
  readonly url: string;
  readonly labels: Readonly<Record<string, string>>;
}

export interface Series {
  readonly labels: Readonly<Record<string, string>>;
  readonly values: readonly number[];
}

export interface PrometheusOptions {
  /** The port to listen on. By default, it is a free one. */
  readonly port?: number;
  readonly ruleFiles?: readonly string[];
  readonly scrapeSeconds?: number;
}

/** A real Prometheus, which scrapes a fixed list of targets, and accepts remote writes. */
export class Prometheus implements AsyncDisposable {
  readonly #url: string;
  readonly #stop: () => Promise<unknown>;

  static async start(
    dir: string,
    targets: readonly Target[],
    { port, ruleFiles = [], scrapeSeconds = SCRAPE_SECONDS }: PrometheusOptions = {},
  ): Promise<Prometheus> {
    const program = findProgram("prometheus");
    if (program === undefined) throw new Error("prometheus is missing; run npm run tools -- dashboards");
    const path = join(dir, "prometheus.json");
    writeFileSync(path, JSON.stringify({ ...configOf(targets, scrapeSeconds), rule_files: ruleFiles }));
    const address = `127.0.0.1:${port ?? (await freePorts(1))[0]}`;
    const flags = [
      `--config.file=${path}`,
      `--storage.tsdb.path=${join(dir, "prometheus")}`,
      `--web.listen-address=${address}`,
      "--web.enable-remote-write-receiver",
      "--log.level=error",
    ];
    const child = spawn(program, flags, { stdio: ["ignore", "ignore", "inherit"] });
    const closed = once(child, "close");
    const prometheus = new Prometheus(`http://${address}`, () => {
      child.kill("SIGKILL");
      return closed;
    });
    const isReady = (): Promise<boolean> =>
      fetch(`http://${address}/-/ready`).then(
        ({ ok }) => ok,
        () => false,
      );
    try {
      await waitUntil(isReady, { timeoutMs: 60_000, what: () => "Prometheus is ready" });
      return prometheus;
    } catch (error) {
      await prometheus[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(url: string, stop: () => Promise<unknown>) {
    this.#url = url;
    this.#stop = stop;
  }

  /** Evaluates an expression now, and at every scrape interval back to `sinceUnixMs`. */
  async query(query: string, sinceUnixMs = systemClock.nowMs()): Promise<Series[]> {
    const end = Math.floor(systemClock.nowMs() / 1000);
    const steps = Math.max(0, Math.floor((end - sinceUnixMs / 1000) / SCRAPE_SECONDS));
    const range = { start: `${end - steps * SCRAPE_SECONDS}`, end: `${end}`, step: `${SCRAPE_SECONDS}` };
    const { result } = (await this.#get("query_range", { query, ...range })) as {
      result: { metric: Series["labels"]; values: [number, string][] }[];
    };
    return result.map(({ metric, values }) => ({
      labels: metric,
      values: values.map(([, value]) => Number(value)),
    }));
  }

  /** Returns the samples that are stored for a metric with one series. */
  async samples(metric: string, sinceUnixMs: number): Promise<{ timeMs: number; value: number }[]> {
    const query = `${metric}[${Math.ceil((systemClock.nowMs() - sinceUnixMs) / 1000)}s]`;
    const { result } = (await this.#get("query", { query })) as { result: { values: [number, string][] }[] };
    return result.flatMap(({ values }) =>
      values.map(([time, value]) => ({ timeMs: time * 1000, value: Number(value) })),
    );
  }

  async labelValues(selector: string, label: string): Promise<string[]> {
    return (await this.#get(`label/${label}/values`, { "match[]": selector })) as string[];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stop();
  }

  async #get(path: string, parameters: Record<string, string>): Promise<unknown> {
    const response = await fetch(`${this.#url}/api/v1/${path}?${new URLSearchParams(parameters).toString()}`);
    const { data, error } = (await response.json()) as { data: unknown; error?: string };
    if (error !== undefined) throw new Error(`${error}: ${JSON.stringify(parameters)}`);
    return data;
  }
}

function configOf(targets: readonly Target[], scrapeSeconds: number): object {
  const staticConfigs = targets.map(({ url, labels }) => {
    const { host, protocol } = new URL(url);
    return { targets: [host], labels: { ...labels, __scheme__: protocol.replace(":", "") } };
  });
  return {
    global: { scrape_interval: `${scrapeSeconds}s`, scrape_timeout: `${scrapeSeconds}s` },
    scrape_configs: [
      { job_name: "all", tls_config: { insecure_skip_verify: true }, static_configs: staticConfigs },
    ],
  };
}
