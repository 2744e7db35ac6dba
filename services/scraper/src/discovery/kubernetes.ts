/*
 * Follows pods through the Kubernetes API: a list in pages, and then watches that continue from its
 * resource version. After any failure we list again, and the known targets stay in the meantime.
 * Source: "Kubernetes API Concepts", section "Efficient detection of changes".
 */
import { readFile } from "node:fs/promises";
import { shorten, UnavailableError } from "@hearth/errors";
import { backoffMs, deadline, throwIfAborted, Turns, type Clock, type Random } from "@hearth/runtime";

import { readBody, type Get, type Response } from "../http/http-get.ts";
import type { HttpConfig, KubernetesConfig } from "../jobs/job-schema.ts";
import { messageOf, ScrapeError, type Problem } from "../problem.ts";
import type { Candidate } from "../targets/target.ts";
import type { Discovery, Sink } from "./discovery.ts";
import type { Pod } from "./pod-candidates.ts";

export interface KubernetesDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly connect: (config: HttpConfig) => Get;
  readonly candidatesOf: (pod: Pod) => Iterable<Candidate>;
}

interface PodList {
  readonly metadata: { readonly resourceVersion: string; readonly continue?: string };
  readonly items: readonly Pod[] | null;
}

type WatchEvent =
  | { readonly type: "ADDED" | "MODIFIED" | "DELETED" | "BOOKMARK"; readonly object: Pod }
  | { readonly type: "ERROR"; readonly object: { readonly code: number; readonly message: string } };

const ACCOUNT_DIR = "/var/run/secrets/kubernetes.io/serviceaccount";
const IN_CLUSTER = {
  api_server: "https://kubernetes.default.svc",
  bearer_token_file: `${ACCOUNT_DIR}/token`,
  tls_config: { ca_file: `${ACCOUNT_DIR}/ca.crt` },
};
const OWN_NAMESPACE = Symbol("own namespace");

const PAGE_PODS = 100;
/** JSON is parsed on the main thread. A single pod always fits, since etcd limits it to 1.5 MiB. */
const MAX_JSON_BYTES = 3 * 2 ** 20;
const REQUEST_MS = 30_000;
const WATCH_SECONDS = 300;
const MIN_PAUSE_MS = 1000;
const BACKOFF = { minBackoffMs: MIN_PAUSE_MS, maxBackoffMs: 30_000 };
const GONE = 410;
const NEWLINE = 0x0a;

/** Returns one discovery for each namespace, or a single one for the whole cluster. */
export function kubernetesDiscoveries(config: KubernetesConfig, deps: KubernetesDeps): Discovery[] {
  const { names, own_namespace } = config.namespaces;
  const namespaces = [...new Set(names), ...(own_namespace ? ([OWN_NAMESPACE] as const) : [])];
  return (namespaces.length > 0 ? namespaces : [""]).map(
    (namespace) => (sink, stop) => new PodWatch({ ...config, namespace }, deps, sink).run(stop),
  );
}

type WatchConfig = KubernetesConfig & { readonly namespace: string | typeof OWN_NAMESPACE };

class PodWatch {
  readonly #config: WatchConfig;
  readonly #deps: KubernetesDeps;
  readonly #sink: Sink;
  readonly #get: Get;

  constructor(config: WatchConfig, deps: KubernetesDeps, sink: Sink) {
    this.#config = config;
    this.#deps = deps;
    this.#sink = sink;
    this.#get = deps.connect(config.api_server === undefined ? IN_CLUSTER : config);
  }

  async run(stop: AbortSignal): Promise<never> {
    const { clock, random } = this.#deps;
    for (let failureCount = 0; ;) {
      try {
        let version: string | undefined = await this.#list(stop);
        while (version !== undefined) {
          version = await this.#watch(version, stop);
          failureCount = 0;
          await clock.sleep(MIN_PAUSE_MS, stop);
        }
      } catch (error) {
        throwIfAborted(stop);
        this.#sink.report(apiProblem(error));
        await clock.sleep(backoffMs(BACKOFF, failureCount++) * (1 + random.next()), stop);
      }
    }
  }

  /** Lists all pods, and returns the resource version from which to watch. */
  async #list(stop: AbortSignal): Promise<string> {
    const turns = new Turns(this.#deps.clock);
    const seen = new Set<string>();
    for (let token = ""; ;) {
      const { items, metadata } = await this.#page(token, PAGE_PODS, stop);
      for (const pod of items ?? []) {
        seen.add(sourceOf(pod));
        await this.#sink.set(sourceOf(pod), this.#deps.candidatesOf(pod));
        await turns.pass();
      }
      token = metadata.continue ?? "";
      if (token !== "") continue;
      await this.#sink.keepOnly(seen);
      return metadata.resourceVersion;
    }
  }

  async #page(token: string, podCount: number, stop: AbortSignal): Promise<PodList> {
    using limit = deadline(REQUEST_MS, this.#deps.clock, stop);
    const query = { limit: String(podCount), continue: token };
    const body = await readBody(await this.#request(query, limit.signal), MAX_JSON_BYTES);
    if (body) return JSON.parse(Buffer.from(body.buffer, 0, body.length).toString()) as PodList;
    if (podCount === 1) throw new UnavailableError(`a pod is larger than ${MAX_JSON_BYTES} bytes`);
    return this.#page(token, Math.ceil(podCount / 10), stop);
  }

  /** Returns the version from which to continue, or undefined if that has become too old. */
  async #watch(from: string, stop: AbortSignal): Promise<string | undefined> {
    using limit = deadline(WATCH_SECONDS * 1000 + REQUEST_MS, this.#deps.clock, stop);
    const query = {
      watch: "true",
      allowWatchBookmarks: "true",
      resourceVersion: from,
      timeoutSeconds: String(WATCH_SECONDS),
    };
    const response = await this.#request(query, limit.signal);
    this.#sink.report(undefined);
    const turns = new Turns(this.#deps.clock);
    let version = from;
    for await (const line of linesOf(response.body)) {
      const { type, object } = JSON.parse(line) as WatchEvent;
      if (type === "ERROR") {
        if (object.code === GONE) return undefined;
        throw new UnavailableError(`the watch failed: ${shorten(object.message)}`);
      }
      version = object.metadata.resourceVersion ?? version;
      if (type !== "BOOKMARK")
        await this.#sink.set(sourceOf(object), type === "DELETED" ? [] : this.#deps.candidatesOf(object));
      await turns.pass();
    }
    return version;
  }

  async #request(query: Record<string, string>, signal: AbortSignal): Promise<Response> {
    const { api_server = IN_CLUSTER.api_server, selectors, namespace } = this.#config;
    const name = namespace === OWN_NAMESPACE ? await readFile(`${ACCOUNT_DIR}/namespace`, "utf8") : namespace;
    const scope = name === "" ? "" : `namespaces/${encodeURIComponent(name.trim())}/`;
    const url = new URL(`${api_server.replace(/\/+$/u, "")}/api/v1/${scope}pods`);
    const all = { ...query, labelSelector: selectors[0]?.label, fieldSelector: selectors[0]?.field };
    for (const [key, value] of Object.entries(all)) if (value) url.searchParams.set(key, value);
    const response = await this.#get(url, signal);
    if (response.status === 200) return response;
    response.discard();
    throw new ScrapeError({
      reason: "discovery",
      message: `the Kubernetes API answered with status ${response.status} for ${url.pathname}`,
      remedy: [401, 403].includes(response.status)
        ? "let the scraper's service account list and watch pods there, or name the namespaces in which it may"
        : "check the job's selectors, and the health of the API server",
    });
  }
}

function sourceOf({ metadata }: Pod): string {
  return `${metadata.namespace}/${metadata.name}`;
}

async function* linesOf(body: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let parts: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (let chunk of body) {
    for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE)) {
      yield Buffer.concat([...parts, chunk.subarray(0, end)]).toString();
      [parts, sizeBytes, chunk] = [[], 0, chunk.subarray(end + 1)];
    }
    parts.push(chunk);
    sizeBytes += chunk.length;
    if (sizeBytes > MAX_JSON_BYTES)
      throw new UnavailableError(`a pod is larger than ${MAX_JSON_BYTES} bytes`);
  }
}

function apiProblem(error: unknown): Problem {
  const known = error instanceof ScrapeError ? error.problem : undefined;
  if (known?.reason === "discovery") return known;
  return {
    reason: "discovery",
    message: `cannot follow pods through the Kubernetes API: ${known?.message ?? messageOf(error)}`,
    remedy:
      "in a cluster, mount the service account's token and allow egress to the API server; elsewhere, set api_server",
  };
}
