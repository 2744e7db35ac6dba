import { testToken } from "@hearth/auth/testing";
import { systemClock } from "@hearth/runtime";

import { push, queryStored, TENANT } from "../../faults/durability/client.ts";
import { Ledger, type ProfileKey } from "../../faults/durability/ledger.ts";
import {
  type RawResponse,
  Client,
  CPU,
  cpuProfile,
  flameGraphOf,
  ingestPath,
  lastHour,
  QUERIER,
  selectorOf,
} from "./client.ts";
import { fileWithSymbols, nativeProfile, uploadFile } from "./debug-files.ts";
import type { FakeCluster } from "./fake-cluster.ts";

export const GOOD_TENANT = TENANT;

const SERVICES = ["cart", "search", "checkout"] as const;
/** About as long as agents and Grafana wait. */
const TIMEOUTS_MS = { push: 15_000, query: 30_000 } as const;
/** How long after the attacks the server may take to catch up. */
const RECOVERY_MS = 60_000;

export type RequestKind = "push" | "query" | "probe";

export interface FirstTry {
  readonly kind: RequestKind;
  /** The second of the run in which the request was sent. */
  readonly second: number;
  readonly durationMs: number;
  readonly failure: string | undefined;
}

/**
 * A tenant that behaves. Every second, it pushes three profiles over connections that it keeps, and
 * sends a query and a readiness probe over new ones. It never waits for earlier responses, so a
 * standstill counts with every request that it delays.
 */
export class GoodTenant {
  readonly firstTries: FirstTry[] = [];
  readonly ledger = new Ledger();
  readonly #client: Client;
  readonly #prober: Client;
  readonly #originMs = Math.floor(systemClock.nowMs() / 1000) * 1000 - 1000;
  readonly #extras = { podIsScraped: false, frameIsNamed: false };
  readonly #gone: AbortSignal;
  #giveUpMs = Infinity;

  /** @param gone - aborts if the server has ended. */
  constructor(url: string, gone: AbortSignal) {
    const options = { url, address: "127.0.0.1", timeoutMs: TIMEOUTS_MS.query, signal: gone };
    this.#client = new Client({ ...options, tenant: GOOD_TENANT });
    this.#prober = new Client({ ...options, tenant: undefined });
    this.#gone = gone;
  }

  /** Works for `seconds`, and then until its last requests and retries have ended. */
  async work(seconds: number, cluster: FakeCluster): Promise<void> {
    const startMs = systemClock.monotonicMs();
    this.#giveUpMs = startMs + seconds * 1000 + RECOVERY_MS;
    const pending: Promise<unknown>[] = [];
    for (let second = 0; second < seconds && !this.#gone.aborted; second++) {
      pending.push(
        ...SERVICES.map((service) => this.#push(this.ledger.send(service), second)),
        this.#firstTry("query", second, async () => failureOf(await this.#query(second))),
        this.#firstTry("probe", second, async () => failureOf(await this.#prober.call("ready"))),
      );
      // By now, the attacks have taken whatever goes to those who come first.
      if (second === Math.floor(seconds / 2)) pending.push(this.#addPod(cluster), this.#addDebugFile());
      await systemClock.sleep(Math.max(0, startMs + (second + 1) * 1000 - systemClock.monotonicMs()));
    }
    await Promise.all(pending);
  }

  /** Compares what the server has with what was sent, and describes each difference. */
  async findLosses(): Promise<string[]> {
    const unacknowledged = this.ledger.profiles("sent").length;
    const losses = unacknowledged > 0 ? [`${unacknowledged} profiles were never accepted`] : [];
    if (!this.#extras.podIsScraped) losses.push("no profile of its new pod was stored");
    if (!this.#extras.frameIsNamed) losses.push("its new debug file named no frame");
    this.#giveUpMs = systemClock.monotonicMs() + RECOVERY_MS;
    for (const service of SERVICES) {
      const isRead = await this.#retry(async () => {
        const lastSecond = this.ledger.lastSecond(service);
        const stored = await queryStored(
          this.#client.options.url,
          service,
          lastSecond,
          this.#options("query"),
        );
        const sum = [...stored.points.values()].reduce((total, value) => total + value, 0);
        losses.push(...this.ledger.check(service, stored.points));
        if (stored.flameGraphTotal !== sum || stored.profileTotal !== sum)
          losses.push(
            `the totals of ${service} differ: ${[sum, stored.flameGraphTotal, stored.profileTotal].join(", ")}`,
          );
        return true;
      });
      if (!isRead) losses.push(`the profiles of ${service} could not be read`);
    }
    return losses;
  }

  async #push(key: ProfileKey, second: number): Promise<void> {
    const send = async (): Promise<undefined> => {
      await push(this.#client.options.url, [key], this.#options("push"));
      this.ledger.acknowledge(key);
    };
    if (!(await this.#firstTry("push", second, send))) await this.#retry(() => send().then(() => true));
  }

  #query(second: number): Promise<RawResponse> {
    const service = SERVICES[Math.floor(second / 3) % SERVICES.length]!;
    if (second % 3 === 0)
      return this.#client.call(`${QUERIER}/Series`, { ...lastHour(), labelNames: ["service_name"] });
    if (second % 3 === 1) return flameGraphOf(this.#client, service);
    const query = { ...lastHour(), profileTypeID: CPU, labelSelector: selectorOf(service), step: 15 };
    return this.#client.call(`${QUERIER}/SelectSeries`, query);
  }

  async #addPod(cluster: FakeCluster): Promise<void> {
    const type = ["goroutine", "count"] as const;
    const profile = cpuProfile([{ stack: ["wait"], values: [3] }], { sampleTypes: [type], periodType: type });
    cluster.addPod({
      namespace: GOOD_TENANT,
      name: "web",
      profiles: ["goroutine"],
      respond: (response) => response.end(profile),
    });
    this.#extras.podIsScraped = await this.#retry(async () =>
      (await this.#client.call(`${QUERIER}/ProfileTypes`, lastHour())).text.includes("goroutine"),
    );
  }

  async #addDebugFile(): Promise<void> {
    const buildId = "ab12".repeat(10);
    await this.#retry(
      async () => (await this.#client.call(ingestPath("native"), nativeProfile(buildId))).status === 200,
    );
    this.#extras.frameIsNamed = await this.#retry(async () => {
      await uploadFile(this.#client, buildId, fileWithSymbols(["take_order"]));
      return (await flameGraphOf(this.#client, "native")).text.includes("take_order");
    });
  }

  /** Records the outcome of `send`, which returns or throws its failure. */
  async #firstTry(
    kind: RequestKind,
    second: number,
    send: () => Promise<string | undefined>,
  ): Promise<boolean> {
    const startMs = systemClock.monotonicMs();
    const failure = await send().catch((error: Error) => error.message);
    this.firstTries.push({ kind, second, durationMs: systemClock.monotonicMs() - startMs, failure });
    return failure === undefined;
  }

  async #retry(attempt: () => Promise<boolean>): Promise<boolean> {
    while (!this.#gone.aborted) {
      if (await attempt().catch(() => false)) return true;
      if (systemClock.monotonicMs() > this.#giveUpMs) break;
      await systemClock.sleep(2_000);
    }
    return false;
  }

  #options(kind: keyof typeof TIMEOUTS_MS) {
    return {
      originMs: this.#originMs,
      token: testToken(GOOD_TENANT),
      signal: AbortSignal.timeout(TIMEOUTS_MS[kind]),
    };
  }
}

function failureOf({ status, text }: RawResponse): string | undefined {
  return status === 200 ? undefined : `${status} ${text}`.trim();
}
