import { systemClock } from "@hearth/runtime";

import { runProgram } from "../../support/commands.ts";

/** Each poll starts kubectl, which competes with the pods for CPU on a one-node cluster. */
const POLL_MS = 2_000;
const PATIENCE_MS = 600_000;

export interface Pod {
  readonly name: string;
  readonly uid: string;
  readonly isReady: boolean;
  readonly restartCount: number;
}

interface PodObject {
  readonly metadata: { readonly name: string; readonly uid: string; readonly deletionTimestamp?: string };
  readonly status: { readonly containerStatuses?: readonly { ready: boolean; restartCount: number }[] };
}

/**
 * A temporary namespace in the cluster that `KUBECONFIG` points to. The test changes nothing
 * outside this namespace, except for temporary ClusterRoles in `scraping` and `ebpf`.
 */
export class Namespace {
  readonly name = `hearth-test-${systemClock.nowMs().toString(36)}`;

  /**
   * Creates the namespace and makes it enforce the strictest Pod Security Standard, `restricted`.
   */
  async create(): Promise<void> {
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    await this.add({ apiVersion: "v1", kind: "Namespace", metadata: { name: this.name, labels } });
  }

  async delete(): Promise<void> {
    await this.kubectl("delete", "namespace", this.name, "--timeout=5m");
  }

  kubectl(...args: string[]): Promise<string> {
    return runProgram("kubectl", ["--namespace", this.name, ...args]);
  }

  async add(...items: object[]): Promise<void> {
    const list = JSON.stringify({ apiVersion: "v1", kind: "List", items });
    await runProgram("kubectl", ["--namespace", this.name, "create", "--filename=-"], list);
  }

  exec(pod: string, ...command: string[]): Promise<string> {
    return this.kubectl("exec", pod, "--", ...command);
  }

  /**
   * Sends a GET request to a Hearth pod through the Kubernetes API server's proxy, and returns the
   * body.
   */
  get(pod: string, path: string): Promise<string> {
    return this.kubectl("get", "--raw", `/api/v1/namespaces/${this.name}/pods/${pod}:4040/proxy${path}`);
  }

  /**
   * Evicts a pod in the same way as `kubectl drain`. Returns false if a PodDisruptionBudget
   * prevents the eviction.
   */
  async evict(pod: string): Promise<boolean> {
    const path = `/api/v1/namespaces/${this.name}/pods/${pod}/eviction`;
    const eviction = JSON.stringify({ apiVersion: "policy/v1", kind: "Eviction", metadata: { name: pod } });
    try {
      await runProgram("kubectl", ["create", "--raw", path, "--filename=-"], eviction);
      return true;
    } catch (error) {
      if (String(error).includes("violate the pod's disruption budget")) return false;
      throw error;
    }
  }

  async list<T>(kinds: string, selector: string): Promise<T[]> {
    const text = await this.kubectl("get", kinds, "--selector", selector, "--output=json");
    return (JSON.parse(text) as { items: T[] }).items;
  }

  /**
   * Lists the pods of the given component, or all that run Hearth if none is given. Terminating
   * pods are reported as not ready.
   */
  async pods(component?: string): Promise<Pod[]> {
    const selector =
      component === undefined
        ? "app.kubernetes.io/component,app.kubernetes.io/component!=ebpf"
        : `app.kubernetes.io/component=${component}`;
    return (await this.list<PodObject>("pods", selector)).map(({ metadata, status }) => ({
      name: metadata.name,
      uid: metadata.uid,
      isReady: metadata.deletionTimestamp === undefined && status.containerStatuses?.[0]?.ready === true,
      restartCount: status.containerStatuses?.[0]?.restartCount ?? 0,
    }));
  }
}

/**
 * Retries a check until it stops throwing or time runs out. The polling interval is long because
 * checks spawn external programs.
 */
export async function eventually<T>(check: () => Promise<T>): Promise<T> {
  const endMs = systemClock.monotonicMs() + PATIENCE_MS;
  for (;;) {
    try {
      return await check();
    } catch (error) {
      if (systemClock.monotonicMs() > endMs) throw error;
      await systemClock.sleep(POLL_MS);
    }
  }
}
