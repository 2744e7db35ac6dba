import { join } from "node:path";

import { ServerProcess } from "../../support/server-process.ts";
import { stablePorts } from "../../support/stable-ports.ts";
import { durabilityFlags } from "./quick-flags.ts";
import type { Stores } from "./settled-bucket.ts";

export const COMPONENTS = [
  "metastore",
  "segment-writer",
  "compaction-worker",
  "query-backend",
  "distributor",
  "query-frontend",
] as const;
export type Component = (typeof COMPONENTS)[number];

/**
 * Lists the components that each component calls. The inner keys are the flags that set the
 * addresses of the called components.
 */
const CALLS: Partial<Record<Component, Partial<Record<string, Component>>>> = {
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
 * Runs Hearth's six components as separate processes that share a data directory. A restarted
 * component keeps its directory and ports.
 */
export class Components implements AsyncDisposable {
  readonly #dir: string;
  readonly #flags: readonly string[];
  readonly #ports: ReadonlyMap<Component, Ports>;
  readonly #running = new Map<Component, ServerProcess>();

  /**
   * Starts the components listed in `only` (all six by default), and waits until they are ready.
   */
  static async start(dir: string, only: readonly Component[] = COMPONENTS): Promise<Components> {
    const ports = await stablePorts(2 * COMPONENTS.length);
    const pairs = COMPONENTS.map(
      (component, n) => [component, { http: ports[2 * n]!, rpc: ports[2 * n + 1]! }] as const,
    );
    const components = new Components(dir, new Map(pairs));
    try {
      await components.startEach(only);
      return components;
    } catch (error) {
      await components[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(dir: string, ports: ReadonlyMap<Component, Ports>) {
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

  /** Starts the given components and waits until they are ready. */
  async startEach(components: readonly Component[]): Promise<void> {
    await Promise.all(components.map((component) => this.launch(component)));
    await Promise.all(components.map((component) => this.#process(component).waitUntilReady()));
  }

  /** Starts a component without waiting for it to become ready. */
  async launch(component: Component): Promise<void> {
    const flags = [...this.#flags, `-target=${component}`, ...this.#addressesFor(component)];
    const ports = this.#ports.get(component)!;
    this.#running.set(component, await ServerProcess.launch({ dir: this.#dir, flags, ports }));
  }

  async kill(component: Component): Promise<void> {
    await this.#process(component).kill("SIGKILL");
  }

  /** The most recent log output of each component, for inclusion in test failure messages. */
  get logs(): string {
    return [...this.#running]
      .map(([component, { logs }]) => `${component}:\n${logs.slice(-2_000)}`)
      .join("\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#running.values()].map((server) => server.kill("SIGKILL")));
  }

  #process(component: Component): ServerProcess {
    const found = this.#running.get(component);
    if (!found) throw new Error(`${component} was never started`);
    return found;
  }

  #addressesFor(component: Component): string[] {
    return Object.entries(CALLS[component] ?? {}).map(
      ([flag, callee]) => `-${flag}=127.0.0.1:${this.#ports.get(callee!)!.rpc}`,
    );
  }
}
