import assert from "node:assert/strict";
import { join } from "node:path";

import { CHART } from "../helm/render.ts";
import { runProgram } from "../../support/commands.ts";
import { eventually, type Namespace } from "./namespace.ts";

/**
 * The load is kept light, so that a two-core machine still has most of its CPU available for
 * starting pods.
 */
export const LIGHT_LOAD = { agentCount: 4, pauseMs: 500 };
/** Three metastore nodes, and one pod of each other service. */
export const SMALL_MICROSERVICES = Object.fromEntries(
  ["distributor", "segment-writer", "compaction-worker", "query-frontend", "query-backend"].map(
    (component) => [`pyroscope.components.${component}.replicaCount`, 1],
  ),
);

interface Workload {
  readonly metadata: { readonly name: string; readonly generation: number };
  readonly spec: { readonly replicas: number };
  readonly status: Partial<Record<"observedGeneration" | "updatedReplicas" | "availableReplicas", number>>;
}

/** Manages the Helm release named `hearth`. */
export class Release {
  readonly namespace: Namespace;
  readonly #values: Record<string, unknown> = {};

  constructor(namespace: Namespace) {
    this.namespace = namespace;
  }

  /** Calls {@link submit}, and then waits for the rollout to finish. */
  async apply(changes: Readonly<Record<string, unknown>>, chart = CHART): Promise<void> {
    await this.submit(changes, chart);
    await this.settle();
  }

  /**
   * Installs or upgrades the release.
   *
   * @param changes - the Helm values to change, keyed by dotted path as with `--set`. An earlier
   *   change is undone by `undefined`.
   */
  async submit(changes: Readonly<Record<string, unknown>>, chart = CHART): Promise<void> {
    const values = Object.entries({ ...this.#values, ...changes }).filter(([, value]) => value !== undefined);
    const flags = values.map(([path, value]) => `--set-json=${path}=${JSON.stringify(value)}`);
    await this.#helm(
      "upgrade",
      chart,
      "--install",
      "--values",
      join(import.meta.dirname, "values.yaml"),
      ...flags,
    );
    Object.assign(this.#values, changes);
  }

  /** Waits until all new pods are ready and all outdated pods are gone. */
  async settle(): Promise<void> {
    await eventually(async () => {
      const pods = await this.namespace.pods();
      assert.deepEqual(
        pods.filter(({ isReady }) => !isReady),
        [],
      );
      const workloads = await this.namespace.list<Workload>(
        "deployments,statefulsets",
        "app.kubernetes.io/component",
      );
      assert.deepEqual(
        workloads.filter(isRollingOut).map(({ metadata }) => metadata.name),
        [],
      );
      assert.equal(
        pods.length,
        workloads.reduce((sum, { spec }) => sum + spec.replicas, 0),
      );
    });
  }

  async test(): Promise<void> {
    await this.#helm("test", "--logs");
  }

  #helm(command: string, ...args: string[]): Promise<string> {
    return runProgram("helm", [command, "hearth", "--namespace", this.namespace.name, ...args]);
  }
}

function isRollingOut({ metadata, spec, status }: Workload): boolean {
  const { observedGeneration, updatedReplicas = 0, availableReplicas = 0 } = status;
  return (
    observedGeneration !== metadata.generation || Math.min(updatedReplicas, availableReplicas) < spec.replicas
  );
}
