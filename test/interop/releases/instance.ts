import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { Agent, request, type IncomingMessage } from "node:http";
import { finished } from "node:stream/promises";

import { seededRandom, systemClock } from "@hearth/runtime";
import { freePorts } from "@hearth/testing";

import { inheritedEnvironment, lastLines } from "../clients/shell.ts";
import type { Deployment } from "./deployment.ts";
import { pick, type Request } from "./service.ts";

const START_TIMEOUT_MS = 300_000;
const START_POLL_MS = 500;
/** Linux reports CPU time in ticks of this length, whatever the kernel's own tick is. */
const TICK_MS = 10;

/** A running process of a service. */
export class Instance implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly port: number;
  // The timeout closes idle connections before the server does, which would fail a request.
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 4, timeout: 3000 });
  #output = "";
  #responseCount = 0;

  /**
   * Starts a process that sends its profiles to `profilesUrl`, and waits for its first response.
   */
  static async start(
    deployment: Deployment,
    options: { readonly pod: string; readonly profilesUrl: string },
    signal: AbortSignal,
  ): Promise<Instance> {
    const [port = 0] = await freePorts(1);
    const instance = new Instance(deployment, { ...options, port });
    const random = seededRandom(0);
    const endMs = systemClock.monotonicMs() + START_TIMEOUT_MS;
    for (;;) {
      try {
        await systemClock.sleep(START_POLL_MS, signal);
        await instance.send(pick(deployment.service.endpoints, random).request(random));
        return instance;
      } catch (error) {
        const isStarting = instance.#isRunning && systemClock.monotonicMs() < endMs;
        if (isStarting && (error as NodeJS.ErrnoException).code === "ECONNREFUSED") continue;
        await instance[Symbol.asyncDispose]();
        throw new Error(`${deployment.service.name} did not start\n${lastLines(instance.#output)}`, {
          cause: error,
        });
      }
    }
  }

  private constructor(deployment: Deployment, options: { pod: string; profilesUrl: string; port: number }) {
    this.port = options.port;
    this.#child = spawn("sh", ["-c", `exec ${deployment.service.start}`], {
      cwd: deployment.dir,
      env: {
        ...inheritedEnvironment(),
        INSTALLED: deployment.installedDir,
        PORT: String(options.port),
        POD: options.pod,
        PYROSCOPE_SERVER_ADDRESS: options.profilesUrl,
      },
      stdio: ["ignore", "pipe", "pipe"],
    });
    for (const stream of [this.#child.stdout, this.#child.stderr])
      stream
        ?.setEncoding("utf8")
        .on("data", (text: string) => (this.#output = lastLines(this.#output + text) + "\n"));
  }

  /** @throws unless the service responds with a success, or with the expected status. */
  async send({ path, body, expectedStatus }: Request): Promise<void> {
    const call = request({
      host: "127.0.0.1",
      port: this.port,
      agent: this.#agent,
      path,
      method: body === undefined ? "GET" : "POST",
      headers: { "Content-Type": "application/json", "X-Api-Key": "public-key" },
    }).end(typeof body === "string" ? body : JSON.stringify(body));
    const [response] = (await once(call, "response")) as [IncomingMessage];
    await finished(response.resume());
    if ((response.statusCode ?? 0) >= 300 && response.statusCode !== expectedStatus)
      throw new Error(`${path}: status ${response.statusCode}\n${this.#output}`);
    this.#responseCount++;
  }

  /** Returns the totals since the start. The CPU time comes from the kernel, not from a profile. */
  usage(): { cpuMs: number; requestCount: number } {
    const stat = readFileSync(`/proc/${this.#child.pid}/stat`, "utf8");
    const [userTicks, systemTicks] = stat
      .slice(stat.lastIndexOf(")") + 2)
      .split(" ")
      .slice(11, 13);
    return { cpuMs: (Number(userTicks) + Number(systemTicks)) * TICK_MS, requestCount: this.#responseCount };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#agent.destroy();
    if (!this.#isRunning) return;
    this.#child.kill("SIGKILL");
    await once(this.#child, "exit");
  }

  get #isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }
}
