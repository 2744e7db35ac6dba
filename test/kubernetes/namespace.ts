import { systemClock } from "@hearth/runtime";

import { runProgram } from "../support/commands.ts";

const POLL_MS = 1_000;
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

/** A new namespace in the cluster of `KUBECONFIG`. The test touches nothing outside of it. */
export class Namespace {
  readonly name = `hearth-test-${systemClock.nowMs().toString(36)}`;

  /** Creates the namespace, which admits only pods that meet the strictest security standard. */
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

  /** Gets a page from a pod of Hearth, through the API server. */
  get(pod: string, path: string): Promise<string> {
    return this.kubectl("get", "--raw", `/api/v1/namespaces/${this.name}/pods/${pod}:4040/proxy${path}`);
  }

  /** Evicts a pod as `kubectl drain` does. Returns false if a disruption budget forbids it. */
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

  /** The pods of one of Hearth's components, or of all. A terminating pod is not ready. */
  async pods(component?: string): Promise<Pod[]> {
    const selector = `app.kubernetes.io/component${component === undefined ? "" : `=${component}`}`;
    return (await this.list<PodObject>("pods", selector)).map(({ metadata, status }) => ({
      name: metadata.name,
      uid: metadata.uid,
      isReady: metadata.deletionTimestamp === undefined && status.containerStatuses?.[0]?.ready === true,
      restartCount: status.containerStatuses?.[0]?.restartCount ?? 0,
    }));
  }
}

/** Repeats a check until it no longer throws. It polls slowly, since each check starts programs. */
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
