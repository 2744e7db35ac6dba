import { join } from "node:path";

import { type Part, PARTS } from "../durability/parts.ts";
import { goldenFlags, ServerProcess } from "../support/server-process.ts";
import { stablePorts } from "../support/stable-ports.ts";
import { type NameServer, startNameServer } from "./name-server.ts";

export interface ClusterOptions {
  readonly dir: string;
  /** Number of processes of each part. Default: 1. */
  readonly sizes: Partial<Record<Part, number>>;
  /** Flags for all processes. They must name a bucket. */
  readonly flags: readonly string[];
}

/** The sizes of a small installation that survives the loss of any process. */
export const REDUNDANT_SIZES = {
  distributor: 2,
  "segment-writer": 3,
  metastore: 3,
  "compaction-worker": 2,
  "query-frontend": 2,
  "query-backend": 2,
} as const;

const CERTIFICATE = join(import.meta.dirname, "..", "..", "libs", "rpc", "test", "certificates", "self");

export const mutualTlsFlags = ["-server.grpc-tls", "-metastore.raft.tls"].flatMap((prefix) => [
  `${prefix}-ca-path=${CERTIFICATE}.crt`,
  `${prefix}-cert-path=${CERTIFICATE}.crt`,
  `${prefix}-key-path=${CERTIFICATE}.key`,
]);

/**
 * Separate processes that find each other by DNS. A restarted process keeps its folder and its
 * public port, but gets a new internal address, as a pod does.
 */
export class Cluster implements AsyncDisposable {
  readonly #options: ClusterOptions;
  readonly #members = new Map<string, ServerProcess[]>(PARTS.map((part) => [part, []]));
  /** Every process that was ever started, with its name. */
  readonly #history = new Map<ServerProcess, string>();
  readonly #usedPorts = new Set<number>();
  readonly #raftPeers: string[] = [];
  #names: NameServer | undefined;

  static async start(options: ClusterOptions): Promise<Cluster> {
    const cluster = new Cluster(options);
    try {
      await cluster.#start();
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(options: ClusterOptions) {
    this.#options = options;
  }

  members(part: Part): readonly ServerProcess[] {
    return this.#members.get(part)!;
  }

  /** The end of each process's output, for failure messages. */
  get logs(): string {
    return Array.from(this.#history, ([{ logs }, name]) => `--- ${name}\n${logs.slice(-3_000)}`).join("\n");
  }

  /** Starts processes, or stops the last ones, until a part has `count` of them. */
  async scale(part: Part, count: number): Promise<void> {
    const members = this.#members.get(part)!;
    await Promise.all(members.splice(count).map((member) => stop(member, "SIGTERM")));
    while (members.length < count) await this.#launch(part, members.length);
    await Promise.all(members.map((member) => member.waitUntilReady()));
  }

  /** Ends a process, starts its successor, and waits until that is ready. */
  async restart(part: Part, index: number, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    await stop(this.members(part)[index]!, signal);
    await (await this.#launch(part, index)).waitUntilReady();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(Array.from(this.#history.keys(), (member) => member.kill("SIGKILL")));
    await this.#names?.[Symbol.asyncDispose]();
  }

  async #start(): Promise<void> {
    const { sizes } = this.#options;
    this.#names = await startNameServer((name) =>
      (this.#members.get(name.split(".")[2] ?? "") ?? []).map(({ rpcAddress }) => portOf(rpcAddress)),
    );
    while (this.#raftPeers.length < (sizes.metastore ?? 1))
      this.#raftPeers.push(`127.0.0.1:${await this.#newPort()}`);
    for (const part of PARTS) for (let n = 0; n < (sizes[part] ?? 1); n++) await this.#launch(part, n);
    for (const member of this.#history.keys()) await member.waitUntilReady();
  }

  async #launch(part: Part, index: number): Promise<ServerProcess> {
    const members = this.#members.get(part)!;
    const before = members[index];
    const addresses = ["metastore", "segment-writer", "query-backend"].map(
      (callee) => `-${callee}.address=dnssrvnoa+_grpc._tcp.${callee}.hearth.test`,
    );
    const peers = this.#raftPeers;
    const raft =
      part === "metastore" && peers.length > 1
        ? [`-metastore.raft.server-id=${peers[index]}`, `-metastore.raft.bootstrap-peers=${peers.join()}`]
        : [];
    const member = await ServerProcess.launch({
      dir: join(this.#options.dir, `${part}-${index}`),
      flags: [...goldenFlags, `-target=${part}`, ...addresses, ...raft, ...this.#options.flags],
      ports: { http: before ? portOf(before.url) : await this.#newPort(), rpc: await this.#newPort() },
      env: { ...this.#names?.env },
    });
    members[index] = member;
    this.#history.set(member, `${part}-${index} at ${member.rpcAddress}`);
    return member;
  }

  /** A port looks free until its process has started, so those given out are remembered. */
  async #newPort(): Promise<number> {
    const [port = 0] = await stablePorts(1);
    if (this.#usedPorts.has(port)) return this.#newPort();
    this.#usedPorts.add(port);
    return port;
  }
}

/** Returns the sum of the series of a metric whose lines begin with `prefix`. */
export async function metricOf({ url }: ServerProcess, prefix: string): Promise<number> {
  const lines = (await (await fetch(`${url}/metrics`)).text()).split("\n");
  const values = lines
    .filter((line) => line.startsWith(prefix))
    .map((line) => Number(line.split(" ").at(-1)));
  return values.reduce((sum, value) => sum + value, 0);
}

async function stop(member: ServerProcess, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
  if (!member.isRunning) throw new Error(`a process ended by itself: exit=${member.exit}\n${member.logs}`);
  await member.kill(signal);
  if (signal === "SIGTERM" && member.exit !== 0)
    throw new Error(`a process did not stop cleanly: exit=${member.exit}\n${member.logs}`);
}

function portOf(address: string): number {
  return Number(address.split(":").at(-1));
}
