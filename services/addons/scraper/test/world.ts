/** Scrapers, programs and a store in one process and in virtual time. */
import { gunzipSync } from "node:zlib";
import { createClient, type Transport } from "@connectrpc/connect";
import { defaultsOf } from "@hearth/config";
import { UnavailableError } from "@hearth/errors";
import { decodePprof } from "@hearth/formats/pprof";
import { labelValue } from "@hearth/labels";
import { profileIdOf } from "@hearth/profile";
import { ScraperService } from "@hearth/proto/hearth/scraper/v1";
import { PusherService } from "@hearth/proto/push/v1";
import { implement, inProcessTransport } from "@hearth/rpc";
import { seededRandom } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { buildPprof, ManualClock } from "@hearth/testing";

import { scrapeSettings, type ScrapeSettings } from "../src/config.ts";
import { prepareScrape } from "../src/delta/prepare-scrape.ts";
import type { Get, Response } from "../src/http/http-get.ts";
import { parseJobs, type JobConfig } from "../src/jobs/job-config.ts";
import { Scraper, type ScraperDeps } from "../src/scraper.ts";

export const INTERVAL_MS = 15_000;
export const DEFAULTS = { ...defaultsOf(scrapeSettings), multitenancyEnabled: true };
export const ONLY_MEMORY = {
  pprof_config: Object.fromEntries(
    ["process_cpu", "block", "mutex", "goroutine"].map((name) => [name, { enabled: false }]),
  ),
};

export function jobsOf(...scrape_configs: object[]): JobConfig[] {
  return parseJobs(JSON.stringify({ scrape_configs }), DEFAULTS);
}

export function respond(body: Uint8Array | string | AsyncIterable<Uint8Array>, status = 200): Response {
  const whole = async function* (bytes: Uint8Array | string) {
    yield Buffer.from(bytes);
  };
  const isWhole = typeof body === "string" || body instanceof Uint8Array;
  return { status, headers: {}, body: isWhole ? whole(body) : body, discard() {} };
}

export interface StoredDelta {
  readonly tenant: string;
  readonly instance: string;
  readonly endMs: number;
  readonly durationMs: number;
  readonly bytes: number;
}

export class World {
  readonly clock = new ManualClock();
  readonly random;
  /** Like the real store, it keeps one profile per ID. */
  readonly stored = new Map<string, StoredDelta>();
  readonly fetched: string[] = [];
  duplicateCount = 0;
  /** The shares of scrapes that fail, and of pushes whose response is lost. */
  failureRate = 0;
  isDistributorDown = false;

  constructor(seed = 1) {
    this.random = seededRandom(seed);
  }

  /** Every program allocates one byte per millisecond. */
  readonly program: Get = async (url) => {
    this.fetched.push(url.href);
    if (this.random.next() < this.failureRate) return respond("", 500);
    const samples = [{ stack: ["work"], values: [this.clock.nowMs()] }];
    // No two responses have the same bytes.
    const strings = [String(this.fetched.length)];
    return respond(buildPprof({ sampleTypes: [["alloc_space", "bytes"]], samples, strings }));
  };

  start(deps: Pick<ScraperDeps, "jobs"> & Partial<ScraperDeps>, settings: Partial<ScrapeSettings> = {}) {
    const { clock, random } = this;
    const registry = new MetricRegistry();
    const scraper = new Scraper(
      { ...DEFAULTS, ...settings },
      {
        clock,
        random,
        registry,
        logger: noopLogger,
        peers: undefined,
        connect: () => this.program,
        resolver: { resolveSrv: async () => [], resolve4: async () => [], resolve6: async () => [] },
        prepare: async (task) => prepareScrape(task),
        publicApi: ({ tenants }) => this.#distributor(tenants[0]!),
        ...deps,
      },
    );
    scraper.start();
    const transport = inProcessTransport([scraper.service], []);
    const list = async (tenant = "anonymous") =>
      (await createClient(ScraperService, transport).listOwnTargets({ tenant })).list!;
    return { scraper, transport, registry, list };
  }

  #distributor(tenant: string): Transport {
    const pusher = implement(PusherService, {
      push: ({ series: [series] }) => {
        if (this.isDistributorDown) throw new UnavailableError("down");
        const { labels, samples } = series!;
        const payload = gunzipSync(samples[0]!.rawProfile);
        const { timeNanos, durationNanos, samples: values } = decodePprof(payload);
        const id = profileIdOf({ tenant, labels, timeNanos, payload, uploadId: samples[0]!.ID }).join();
        if (this.stored.has(id)) this.duplicateCount++;
        this.stored.set(id, {
          tenant,
          instance: labelValue(labels, "instance"),
          endMs: Number((timeNanos + durationNanos) / 1_000_000n),
          durationMs: Number(durationNanos / 1_000_000n),
          bytes: values.value.low[0]!,
        });
        if (this.random.next() < this.failureRate) throw new UnavailableError("the response was lost");
        return {};
      },
    });
    return inProcessTransport([pusher], []);
  }
}
