import { join } from "node:path";

import { ServerProcess } from "../../support/server-process.ts";
import { stablePorts } from "../../support/stable-ports.ts";
import { durabilityFlags } from "./quick-flags.ts";
import type { Stores } from "./settled-bucket.ts";

export const PARTS = [
  "metastore",
  "segment-writer",
  "compaction-worker",
  "query-backend",
  "distributor",
  "query-frontend",
] as const;
export type Part = (typeof PARTS)[number];

/**
 * Lists the parts that each part calls. The inner keys are the flags that set the addresses of the
 * called parts.
 */
const CALLS: Partial<Record<Part, Partial<Record<string, Part>>>> = {
  "segment-writer": { "metastore.address": "metastore" },
  "compaction-worker": { "metastore.address": "metastore" },
  "query-backend": { "metastore.address": "metastore" },
  distributor: { "segment-writer.address": "segment-writer" },
  "query-frontend": { "metastore.address": "metastore", "query-backend.address": "query-backend" },
};

interface Ports {
  readonly http: number;
  readonly rpc: number;
}

/**
 * Runs Hearth's six parts as separate processes that share a data directory. A restarted part keeps
 * its directory and ports.
 */
export class Parts implements AsyncDisposable {
  readonly #dir: string;
  readonly #flags: readonly string[];
  readonly #ports: ReadonlyMap<Part, Ports>;
  readonly #running = new Map<Part, ServerProcess>();

  /** Starts the parts listed in `only` (all six by default), and waits until they are ready. */
  static async start(dir: string, only: readonly Part[] = PARTS): Promise<Parts> {
    const ports = await stablePorts(2 * PARTS.length);
    const pairs = PARTS.map((part, n) => [part, { http: ports[2 * n]!, rpc: ports[2 * n + 1]! }] as const);
    const parts = new Parts(dir, new Map(pairs));
    try {
      await parts.startEach(only);
      return parts;
    } catch (error) {
      await parts[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(dir: string, ports: ReadonlyMap<Part, Ports>) {
    this.#dir = dir;
    this.#flags = durabilityFlags(dir);
    this.#ports = ports;
  }

  get pushUrl(): string {
    return this.#process("distributor").url;
  }

  get queryUrl(): string {
    return this.#process("query-frontend").url;
  }

  get stores(): Stores {
    const { url, rpcAddress } = this.#process("metastore");
    return { metastoreUrl: url, metastoreRpc: rpcAddress, bucket: join(this.#dir, "bucket") };
  }

  /** Starts the given parts and waits until they are ready. */
  async startEach(parts: readonly Part[]): Promise<void> {
    await Promise.all(parts.map((part) => this.launch(part)));
    await Promise.all(parts.map((part) => this.#process(part).waitUntilReady()));
  }

  /** Starts a part without waiting for it to become ready. */
  async launch(part: Part): Promise<void> {
    const flags = [...this.#flags, `-target=${part}`, ...this.#addressesFor(part)];
    const ports = this.#ports.get(part)!;
    this.#running.set(part, await ServerProcess.launch({ dir: this.#dir, flags, ports }));
  }

  async kill(part: Part): Promise<void> {
    await this.#process(part).kill("SIGKILL");
  }

  /** The most recent log output of each part, for inclusion in test failure messages. */
  get logs(): string {
    return [...this.#running].map(([part, { logs }]) => `${part}:\n${logs.slice(-2_000)}`).join("\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#running.values()].map((server) => server.kill("SIGKILL")));
  }

  #process(part: Part): ServerProcess {
    const found = this.#running.get(part);
    if (!found) throw new Error(`${part} was never started`);
    return found;
  }

  #addressesFor(part: Part): string[] {
    return Object.entries(CALLS[part] ?? {}).map(
      ([flag, callee]) => `-${flag}=127.0.0.1:${this.#ports.get(callee!)!.rpc}`,
    );
  }
}
