/*
 * Sends small profiles through a real Collector that batches them, while Hearth is killed and
 * restarted. The Collector merges the dictionaries of a batch, and repeats each batch that got no
 * response, even if it was stored. In the end, each function must have exactly the value that was sent.
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";

import { systemClock } from "@hearth/runtime";

import { ServerProcess } from "../../support/server-process.ts";
import { stablePorts } from "../../support/stable-ports.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { waitUntil } from "../../support/wait-until.ts";
import { fetchFlameRows } from "./queries.ts";
import { inheritedEnvironment, lastLines } from "./shell.ts";

const STOPS = ["SIGKILL", "SIGTERM", "SIGKILL"] as const;
const SERVICE = "batched";
const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const FUNCTION_COUNT = 7;
const PAUSE_MS = 25;
const TIMEOUT_MS = 120_000;

/** The total of each function, by name. */
type Totals = Record<string, number>;

/**
 * Runs the Collector in `dir` against a server of its own, and returns a summary.
 *
 * @throws if a total is wrong, or if the Collector did not batch or retry.
 */
export async function tryRestarts(exporter: string, dir: string, signal: AbortSignal): Promise<string> {
  await using opened = new AsyncDisposableStack();
  const folder = opened.adopt(temporaryFolder("collector"), (each) => each.remove());
  const [http = 0, rpc = 0, receiver = 0] = await stablePorts(3);
  let server = await ServerProcess.start({ dir: folder.path, flags: [], ports: { http, rpc } });
  opened.defer(() => server.kill("SIGKILL"));
  const relay = opened.use(await startRelay(http));
  const env = { EXPORTER: exporter, HEARTH: `127.0.0.1:${relay.port}`, RECEIVER: `127.0.0.1:${receiver}` };
  const collector = opened.use(startCollector(dir, env));
  const until = (what: string, isMet: () => boolean | Promise<boolean>): Promise<unknown> =>
    waitUntil(isMet, { timeoutMs: TIMEOUT_MS, what: () => `${what}\n${lastLines(collector.logs())}` });
  await until("the Collector is ready", () => collector.logs().includes("Everything is ready"));

  const agent = opened.use(new Agent(`http://${env.RECEIVER}`, signal));
  const stored = (): Promise<Totals> => fetchTotals(server.url, agent.startUnixMs, signal);
  const catchUp = (): Promise<unknown> => {
    const sent = sum(agent.totals);
    return until(`Hearth has more than ${sent}`, async () => sum(await stored()) > sent);
  };
  agent.start();
  for (const stop of STOPS) {
    await catchUp();
    // A kill rarely falls between storing a batch and responding, so we widen that gap.
    relay.dropsResponses = stop === "SIGKILL";
    await catchUp();
    const logged = collector.logs().length;
    await server.kill(stop);
    relay.dropsResponses = false;
    await until("the Collector retries", () => collector.logs().includes("Will retry", logged));
    server = await server.restart();
  }
  await catchUp();
  await agent[Symbol.asyncDispose]();
  await until("Hearth has all profiles", async () => sum(await stored()) >= sum(agent.totals));
  // A repeated batch could still be on its way, so we compare only after the Collector has exited.
  await collector[Symbol.asyncDispose]();
  assert.deepEqual(await stored(), agent.totals);
  const { requestCount, profileCount } = await fetchCounts(server.url, signal);
  assert.ok(profileCount > 2 * requestCount, `${profileCount} profiles came in ${requestCount} requests`);
  return `${agent.exportCount} exports have exact totals after ${STOPS.length} restarts`;
}

/** Sends exports without a break, and adds up what the Collector has accepted. */
class Agent implements AsyncDisposable {
  readonly startUnixMs = systemClock.nowMs();
  readonly totals: Totals = {};
  exportCount = 0;
  readonly #url: string;
  readonly #signal: AbortSignal;
  #isStopping = false;
  #sending: Promise<void> | undefined;

  constructor(url: string, signal: AbortSignal) {
    this.#url = url;
    this.#signal = signal;
  }

  start(): void {
    this.#sending = this.#sendUntilStopped();
    // Disposing of the agent reports the error.
    this.#sending.catch(() => undefined);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopping = true;
    await this.#sending;
  }

  async #sendUntilStopped(): Promise<void> {
    while (!this.#isStopping) {
      const number = ++this.exportCount;
      // An index into the dictionary means another function in each export.
      const samples = [0, 1, 2].map((at) => ({
        name: `work${(number + at) % FUNCTION_COUNT}`,
        value: number * (at + 1),
      }));
      // As with the eBPF profiler, nothing but a precise time identifies a profile.
      const timeNanos = BigInt(this.startUnixMs + number) * 1_000_000n + 123_456n;
      const response = await fetch(`${this.#url}/v1development/profiles`, {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify(exportOf(samples, timeNanos)),
        signal: this.#signal,
      });
      assert.equal(response.status, 200, await response.text());
      for (const { name, value } of samples) this.totals[name] = (this.totals[name] ?? 0) + value;
      await systemClock.sleep(PAUSE_MS, this.#signal);
    }
  }
}

function exportOf(samples: readonly { name: string; value: number }[], timeNanos: bigint): object {
  const cpu = { typeStrindex: 1, unitStrindex: 2 };
  const profile = {
    sampleType: cpu,
    periodType: cpu,
    period: "1",
    timeUnixNano: String(timeNanos),
    samples: samples.map(({ value }, at) => ({ stackIndex: at + 1, values: [String(value)] })),
  };
  const attributes = [{ key: "service.name", value: { stringValue: SERVICE } }];
  // The protocol reserves the first entry of each table for the zero value.
  const dictionary = {
    stringTable: ["", "cpu", "nanoseconds", ...samples.map(({ name }) => name)],
    functionTable: [{}, ...samples.map((_, at) => ({ nameStrindex: at + 3 }))],
    locationTable: [{}, ...samples.map((_, at) => ({ lines: [{ functionIndex: at + 1 }] }))],
    stackTable: [{}, ...samples.map((_, at) => ({ locationIndices: [at + 1] }))],
    mappingTable: [{}],
    linkTable: [{}],
    attributeTable: [{}],
  };
  const scopeProfiles = [{ profiles: [profile] }];
  return { resourceProfiles: [{ resource: { attributes }, scopeProfiles }], dictionary };
}

/** Forwards connections to a port, and can lose what comes back. */
async function startRelay(port: number) {
  const listener = createServer((client) => {
    const server = connect(port, "127.0.0.1");
    client.pipe(server).on("data", (bytes: Buffer) => relay.dropsResponses || client.write(bytes));
    for (const socket of [client, server]) socket.on("error", () => undefined);
    client.on("close", () => server.destroy());
    server.on("close", () => client.destroySoon());
  }).listen(0, "127.0.0.1");
  await once(listener, "listening");
  const relay = {
    port: (listener.address() as AddressInfo).port,
    dropsResponses: false,
    [Symbol.asyncDispose]: () => listener[Symbol.asyncDispose](),
  };
  return relay;
}

function startCollector(dir: string, env: Record<string, string>): { logs(): string } & AsyncDisposable {
  const flags = ["--config=collector/batching.yaml", "--feature-gates=+service.profilesSupport"];
  const child = spawn(join(dir, "collector", "collector"), flags, {
    cwd: dir,
    env: { ...inheritedEnvironment(), ...env },
    stdio: ["ignore", "ignore", "pipe"],
  });
  let logs = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => (logs += text));
  const closed = once(child, "close");
  return {
    logs: () => logs,
    async [Symbol.asyncDispose]() {
      child.kill("SIGTERM");
      await closed;
    },
  };
}

async function fetchTotals(url: string, startUnixMs: number, signal: AbortSignal): Promise<Totals> {
  const scope = { url, token: "", service: SERVICE, startUnixMs, endUnixMs: systemClock.nowMs() };
  const rows = await fetchFlameRows(scope, { profileType: CPU, labels: {} }, signal);
  const matches = rows.flatMap((row) => [...row.matchAll(/;(work\d+) (\d+) /gu)]);
  return Object.fromEntries(matches.map(([, name = "", total]) => [name, Number(total)]));
}

/** Returns how many exports and profiles the server has received since its start. */
async function fetchCounts(url: string, signal: AbortSignal) {
  const lines = (await (await fetch(`${url}/metrics`, { signal })).text()).split("\n");
  const total = (pattern: RegExp): number =>
    lines.reduce((count, line) => count + (pattern.test(line) ? Number(line.split(" ").at(-1)) : 0), 0);
  return {
    requestCount: total(/^\w+_request_duration_seconds_count\{.*v1development/u),
    profileCount: total(/^pyroscope_distributor_profiles_received_total/u),
  };
}

function sum(totals: Totals): number {
  return Object.values(totals).reduce((result, value) => result + value, 0);
}
