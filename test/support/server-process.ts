import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { get as getOverTls } from "node:https";
import { join } from "node:path";

import { cleanEnvironment } from "./clean-environment.ts";
import { freePorts } from "@hearth/testing";
import { waitUntil } from "./wait-until.ts";

/**
 * Flags that reproduce the configuration under which the golden responses were recorded. They
 * enable multi-tenancy, remove the limits on profile age and query range, and raise the ingestion
 * rate limit. All other limits keep their defaults.
 */
export const goldenFlags = [
  "-auth.multitenancy-enabled=true",
  "-validation.reject-older-than=0",
  "-validation.reject-newer-than=0",
  "-querier.max-query-length=0",
  "-querier.max-query-lookback=0",
  "-distributor.ingestion-rate-limit-mb=10000",
  "-distributor.ingestion-burst-size-mb=10000",
] as const;

/**
 * The recorded responses have Pyroscope's time series and labels, so replaying them needs these.
 */
export const replayFlags = [
  ...goldenFlags,
  "-querier.series-as-pyroscope=true",
  "-distributor.jfr-labels=false",
] as const;

/** A tenant may turn this limit off, so attacks with many series must be survived without it. */
export const ALL_LABEL_VALUES = "-validation.max-sample-label-values=0";

/** Flags that let a push wait for a disk that is busy with other tests, instead of failing. */
export const longPushTimeouts = [
  "-distributor.push.timeout=60s",
  "-segment-writer.upload-timeout=50s",
] as const;

export interface ServerOptions {
  /** The directory in which the server stores all its data. */
  readonly dir: string;
  /** Additional command-line flags. They override the default flags that this module sets. */
  readonly flags?: readonly string[];
  /** Additional environment variables for the server process. */
  readonly env?: Readonly<NodeJS.ProcessEnv>;
  /** An installed `hearth` command to run in `dir`, instead of the code in this repository. */
  readonly program?: string;
  /** A command that runs the server, whose own command line is appended to it. */
  readonly launcher?: readonly string[];
  /** The ports to listen on. By default, free ports are chosen automatically. */
  readonly ports?: { readonly http: number; readonly rpc: number };
  /**
   * Whether to run the server with the same memory settings as `npm start`. These settings matter
   * for benchmarks.
   */
  readonly isTuned?: boolean | undefined;
  /** The entry point of another build, to run instead of the usual one. `isTuned` overrides it. */
  readonly build?: string | undefined;
  /** Gets the whole log of the process. {@link ServerProcess.logs} keeps only its end. */
  readonly onLog?: (text: string) => void;
}

const ROOT = join(import.meta.dirname, "..", "..");
const manifest = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8")) as {
  scripts: { start: string };
};
const START_ARGUMENTS = [
  ...manifest.scripts.start.split(" ").filter((word) => word.startsWith("--")),
  join(ROOT, "scripts", "start.mjs"),
];
const START_TIMEOUT_MS = 180_000;
const STOP_TIMEOUT_MS = 30_000;
/**
 * A server that is too slow to stop fails its test, but is killed only after its own timeouts for
 * queries and for the shutdown. Their errors may tell what it was waiting for.
 */
const KILL_AFTER_MS = 45_000;
const KEPT_LOG_CHARACTERS = 200_000;
const MAX_START_ATTEMPTS = 3;

/** Thrown when a server process exits before it becomes ready. */
export class ServerDidNotStartError extends Error {
  override readonly name = "ServerDidNotStartError";
  readonly logs: string;

  constructor(exit: string, logs: string) {
    super(`server did not start: ${exit}\n${logs}`);
    this.logs = logs;
  }
}

/**
 * Runs a real Hearth server as a child process, as `npm start` would, with its own data directory
 * and ports.
 */
export class ServerProcess implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #options: ServerOptions;
  /** The base URL that clients use to reach this server: `http(s)://127.0.0.1:<port>`. */
  readonly url: string;
  /** The `host:port` address at which other Hearth processes can call this server. */
  readonly rpcAddress: string;
  #logs = "";

  /**
   * Starts a server and waits until it is ready.
   *
   * @throws {ServerDidNotStartError} if the process exits before it is ready.
   */
  static async start(options: ServerOptions): Promise<ServerProcess> {
    for (let attempt = 1; ; attempt++) {
      const server = await ServerProcess.launch(options);
      try {
        await server.waitUntilReady();
        return server;
      } catch (error) {
        await server.kill("SIGKILL");
        if (attempt === MAX_START_ATTEMPTS || !server.logs.includes("is already in use by another process"))
          throw error;
      }
    }
  }

  /** Starts a server without waiting until it is ready. */
  static async launch(options: ServerOptions): Promise<ServerProcess> {
    const [http = 0, rpc = 0] = options.ports ? [options.ports.http, options.ports.rpc] : await freePorts(2);
    return new ServerProcess(options, { http, rpc });
  }

  private constructor(options: ServerOptions, ports: { http: number; rpc: number }) {
    this.#options = options;
    const hasTls = options.flags?.some((flag) => flag.startsWith("-server.http-tls-cert-path="));
    this.url = `${hasTls ? "https" : "http"}://127.0.0.1:${ports.http}`;
    this.rpcAddress = `127.0.0.1:${ports.rpc}`;
    // Warming up would slow down the tests.
    const flags = [...ownFlags(options.dir, ports), "-query-backend.warm-up=false", ...(options.flags ?? [])];
    const { program } = options;
    const script = options.isTuned ? START_ARGUMENTS : [options.build ?? entryPoint()];
    const command = [...(options.launcher ?? []), ...(program ? [program] : [process.execPath, ...script])];
    this.#child = spawn(command[0]!, [...command.slice(1), ...flags], {
      cwd: program ? options.dir : undefined,
      env: { ...cleanEnvironment(), ...options.env },
      stdio: ["ignore", "pipe", "pipe"],
    });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.setEncoding("utf8").on("data", (text: string) => {
        this.#logs = (this.#logs + text).slice(-KEPT_LOG_CHARACTERS);
      });
    }
    if (options.onLog) this.#child.stderr?.on("data", options.onLog);
  }

  /** The most recent output of the process, from both stdout and stderr. */
  get logs(): string {
    return this.#logs;
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** The exit code or the name of the terminating signal, or null while the process is running. */
  get exit(): number | NodeJS.Signals | null {
    return this.#child.exitCode ?? this.#child.signalCode;
  }

  /** Sends the signal and waits until the process exits. */
  async kill(signal: "SIGKILL" | "SIGTERM"): Promise<void> {
    if (!this.isRunning) return;
    const ended = once(this.#child, "close");
    this.#child.kill(signal);
    const timeout = AbortSignal.timeout(STOP_TIMEOUT_MS);
    using _ = setTimeout(() => this.#child.kill("SIGKILL"), KILL_AFTER_MS);
    await ended;
    if (timeout.aborted) throw new Error(`server did not stop within ${STOP_TIMEOUT_MS} ms\n${this.#logs}`);
  }

  /**
   * Starts a new server with the same options. The current process must already have exited. The
   * new server gets new ports unless the options specify fixed ones.
   */
  restart(): Promise<ServerProcess> {
    return ServerProcess.start(this.#options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill("SIGTERM");
  }

  /**
   * Waits until the server reports that it is ready.
   *
   * @param until - if `orLogs` is set, the wait also ends when the server is listening and its
   *   output matches that pattern.
   * @throws {ServerDidNotStartError} if the process exits during the wait.
   */
  async waitUntilReady(until: { readonly orLogs?: RegExp } = {}): Promise<void> {
    const prefix = this.#options.flags
      ?.find((flag) => flag.startsWith("-server.path-prefix="))
      ?.split("=")[1];
    const isSettled = async (): Promise<boolean> => {
      const status = await readyStatus(this.url + (prefix ?? ""));
      const hasLogged = status !== undefined && until.orLogs?.test(this.#logs) === true;
      return !this.isRunning || status === 200 || hasLogged;
    };
    await waitUntil(isSettled, { timeoutMs: START_TIMEOUT_MS, what: () => `server is ready\n${this.#logs}` });
    if (!this.isRunning) throw new ServerDidNotStartError(`exit ${this.exit}`, this.#logs);
  }
}

/**
 * Returns the HTTP status of the server's `/ready` endpoint, or undefined if nothing is listening.
 */
async function readyStatus(url: string): Promise<number | undefined> {
  try {
    if (url.startsWith("http:")) return (await fetch(`${url}/ready`)).status;
    const request = getOverTls(`${url}/ready`, { rejectUnauthorized: false, agent: false });
    const [response] = (await once(request, "response")) as [IncomingMessage];
    return response.resume().statusCode;
  } catch {
    return undefined;
  }
}

/**
 * `npm test` and some suites build a fresh bundle and set `SERVER_BUNDLE`. Other commands
 * start as `npm start` does, which first checks whether the sources have changed.
 */
function entryPoint(): string {
  return process.env["SERVER_BUNDLE"] ?? join(ROOT, "scripts", "start.mjs");
}

function ownFlags(dir: string, ports: { http: number; rpc: number }): string[] {
  return [
    "-server.http-listen-address=127.0.0.1",
    `-server.http-listen-port=${ports.http}`,
    `-server.grpc-listen-port=${ports.rpc}`,
    `-storage.filesystem.dir=${join(dir, "bucket")}`,
    `-metastore.raft.dir=${join(dir, "metastore", "raft")}`,
    `-metastore.raft.snapshots-dir=${join(dir, "metastore", "snapshots")}`,
    "-metastore.min-ready-duration=0s",
    "-log.level=warn",
  ];
}
