import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

export interface PodSketch {
  readonly namespace: string;
  readonly name: string;
  /** The kinds of profiles for which the pod's annotations ask. */
  readonly profiles?: readonly string[];
  /** Serves the pod's scrapes. Without it, the annotations name a port that the pod lacks. */
  readonly respond?: (response: ServerResponse) => void;
  readonly env?: readonly { readonly name: string; readonly value: string }[];
  /** Is called whenever the API sends the pod to the scraper. */
  readonly onSent?: () => void;
}

/**
 * Stands in for everything that the server calls: the Kubernetes API, the profilers of the pods,
 * and a receiver of remote write that fails and repeats its URL.
 */
export class FakeCluster implements Disposable {
  readonly #server = createServer((request, response) => this.#serve(request, response));
  /** A pod's resource version is its position in this list, counted from 1. */
  readonly #pods: PodSketch[] = [];
  readonly #watches = new Map<ServerResponse, string>();

  async listen(): Promise<void> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
  }

  get url(): string {
    return `http://127.0.0.1:${this.#port}`;
  }

  addPod(pod: PodSketch): void {
    this.#pods.push(pod);
    for (const [response, namespace] of this.#watches)
      if (namespace === pod.namespace) this.#announce(pod, response);
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections();
  }

  get #port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  #serve(request: IncomingMessage, response: ServerResponse): void {
    const { pathname, searchParams } = new URL(request.resume().url!, this.url);
    const [, root, index, , namespace = ""] = pathname.split("/");
    if (root === "pods") this.#pods[Number(index)]!.respond!(response);
    else if (root !== "api") response.writeHead(503).end(`nothing serves ${request.url}`);
    else if (searchParams.has("watch")) this.#watch(namespace, searchParams, response);
    else this.#list(namespace, searchParams, response);
  }

  #watch(namespace: string, query: URLSearchParams, response: ServerResponse): void {
    this.#watches.set(response, namespace);
    response.on("close", () => this.#watches.delete(response)).flushHeaders();
    for (const pod of this.#pods.slice(Number(query.get("resourceVersion"))))
      if (pod.namespace === namespace) this.#announce(pod, response);
  }

  #list(namespace: string, query: URLSearchParams, response: ServerResponse): void {
    const pods = this.#pods.filter((pod) => pod.namespace === namespace);
    const start = Number(query.get("continue"));
    const end = start + (Number(query.get("limit")) || pods.length);
    const metadata = {
      resourceVersion: String(this.#pods.length),
      ...(end < pods.length && { continue: String(end) }),
    };
    const items = pods.slice(start, end).map((pod) => this.#describe(pod));
    response.end(jsonOfGo({ kind: "PodList", metadata, items }));
  }

  #announce(pod: PodSketch, response: ServerResponse): void {
    response.write(`${jsonOfGo({ type: "ADDED", object: this.#describe(pod) })}\n`);
  }

  #describe(pod: PodSketch): object {
    const { namespace, name, profiles = [], env } = pod;
    const index = this.#pods.indexOf(pod);
    const annotations = profiles.flatMap((kind) => [
      [`profiles.grafana.com/${kind}.scrape`, "true"],
      [`profiles.grafana.com/${kind}.port`, pod.respond ? String(this.#port) : "missing"],
      [`profiles.grafana.com/${kind}.path`, `/pods/${index}/${kind}`],
    ]);
    pod.onSent?.();
    return {
      metadata: {
        namespace,
        name,
        uid: name,
        resourceVersion: String(index + 1),
        annotations: Object.fromEntries(annotations),
      },
      spec: { containers: [{ name, image: "app:1", ports: [{ containerPort: this.#port }], env }] },
      status: { phase: "Running", podIP: "127.0.0.1" },
    };
  }
}

/** Go escapes `<` in JSON, which makes it six times as long. */
function jsonOfGo(value: object): string {
  return JSON.stringify(value).replaceAll("<", String.raw`\u003c`);
}
