import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

import { hashToken, newToken } from "@hearth/auth";
import { systemClock, systemRandom } from "@hearth/runtime";

import { TEST_CERTIFICATE } from "../../faults/cluster/cluster.ts";
import { RECORDING_MS, replay, type ContainerIds } from "./ebpf-recording.ts";
import { imageValues, type Images } from "./images.ts";
import { eventually, type Namespace } from "./namespace.ts";
import { say, step } from "./progress.ts";
import type { Release } from "./release.ts";
import { forwardPort } from "./tool-pods.ts";

const OTLP_PORT = 4318;
const RELEASE_MS = 20 * 60_000;
const TENANT = "shop";

const SECURED = {
  "auth.existingSecret": "auth",
  "tls.existingSecret": "tls",
  "tls.clientCa.existingSecret": "tls",
  "tls.clientAuth": "RequireAndVerifyClientCert",
  "tls.probeSecret": "tls",
};
const PROFILER = {
  "ebpf.enabled": true,
  "ebpf.tenant": TENANT,
  "ebpf.token.existingSecret": "auth",
  "ebpf.tls": { serverName: "localhost", clientSecret: "tls" },
  "ebpf.image.registry": "",
  // Many test clusters do not let the sampler start, so recorded samples enter the same pipeline.
  "ebpf.extraConfig": {
    receivers: {
      profiling: { error_mode: "ignore" },
      otlp: { protocols: { http: { endpoint: `localhost:${OTLP_PORT}` } } },
    },
    service: { pipelines: { profiles: { receivers: ["profiling", "otlp"] } } },
  },
};

interface PodObject {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly nodeName: string };
  readonly status: { readonly containerStatuses: readonly { name: string; containerID: string }[] };
}

/**
 * A real Collector runs with the chart's account and pipeline, a token and a client certificate.
 * A Deployment with a sidecar must get the right names, and its slower image must be found.
 */
export async function testEbpf(release: Release, images: Images): Promise<void> {
  const { namespace } = release;
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(async () => {
    const name = `hearth-ebpf.${namespace.name}`;
    await namespace.kubectl("delete", "clusterrole,clusterrolebinding", name, "--ignore-not-found");
  });
  const collector = await step("provide the Collector", images.provideCollector);
  say(`COLLECTOR_IMAGE=${collector}`);
  const hearth = await addSecrets(namespace);
  const profiler = await step("install", async () => {
    const privileged = "pod-security.kubernetes.io/enforce=privileged";
    await namespace.kubectl("label", "--overwrite", "namespace", namespace.name, privileged);
    const chosenImages = { ...imageValues(images.current), ...imageValues(collector, "ebpf") };
    await release.apply({ ...SECURED, ...PROFILER, ...chosenImages });
    await namespace.kubectl("rollout", "status", "daemonset/hearth-ebpf", "--timeout=5m");
    return (await namespace.list<PodObject>("pods", "app.kubernetes.io/component=ebpf"))[0]!;
  });
  using receiver = await forwardPort(namespace, profiler.metadata.name, OTLP_PORT);
  const startMs = systemClock.nowMs() - 2 * RELEASE_MS;
  const send = async (containerIds: ContainerIds, fromMs: number): Promise<void> => {
    for (let timeMs = fromMs; timeMs < fromMs + RELEASE_MS; timeMs += RECORDING_MS)
      await replay(receiver.url, containerIds, timeMs);
  };

  const foreignId = await addForeignPod(namespace, images.tools);
  await step("run a Deployment with a sidecar", async () => {
    await namespace.add(deployment(images, profiler.spec.nodeName));
    const { app, sidecar } = await containersOfDeployment(namespace);
    await send({ "prices-1.0.0": app, nginx: sidecar }, startMs);
  });
  await step("change its image", async () => {
    await namespace.kubectl("set", "image", "deployment/prices", `app=${images.current}`);
    const { app, sidecar } = await containersOfDeployment(namespace);
    await send({ "prices-1.1.0": app, nginx: sidecar }, startMs + RELEASE_MS);
    await send({ nginx: foreignId }, startMs + RELEASE_MS);
  });

  const tag = images.current.split(":").at(-1)!;
  await step("find the slower release", () =>
    eventually(async () => {
      const changes = await hearth("changes", "prices");
      assert.ok(changes.includes(`${tag} needs about`) && changes.includes("more CPU"), changes);
      say(changes);
    }),
  );
  await step("check the names and the CPU time", () =>
    eventually(async () => {
      const services = await hearth("services");
      assert.match(services, /^prices +0\.27 cores/mu);
      assert.match(services, /^prices\/istio-proxy +0\.19 cores/mu);
      // Only the profiler of its own node may know the foreign pod.
      assert.match(services, /^(?:unknown_service:)?nginx /mu);
      say(services);
    }),
  );
  assert.doesNotMatch(await namespace.kubectl("logs", profiler.metadata.name), /forbidden|Dropping data/u);
}

/** Returns a function that runs the command `hearth` with the right to read. */
async function addSecrets(namespace: Namespace): Promise<(...args: string[]) => Promise<string>> {
  const [token, readToken] = [newToken(systemRandom), newToken(systemRandom)];
  const tokens = [
    { name: "profiler", sha256: [hashToken(token)], tenants: [TENANT, "other"], roles: ["write"] },
    { name: "reader", sha256: [hashToken(readToken)], tenants: [TENANT], roles: ["read"] },
  ];
  const [cert, key] = ["crt", "key"].map((ending) => readFileSync(`${TEST_CERTIFICATE}.${ending}`, "utf8"));
  const secrets = {
    auth: { "auth.yaml": JSON.stringify({ tokens }), "shared-secret": newToken(systemRandom), token },
    tls: { "tls.crt": cert, "tls.key": key, "ca.crt": cert },
  };
  for (const [name, stringData] of Object.entries(secrets))
    await namespace.add({ apiVersion: "v1", kind: "Secret", metadata: { name }, stringData });
  const files = Object.entries({ ca: "crt", cert: "crt", key: "key" });
  const flags = files.map(([name, ending]) => `--${name}-file=/etc/hearth/probe/tls.${ending}`);
  flags.push("--url=https://localhost:4040", `--token=${readToken}`);
  return (...args) => namespace.exec("service/hearth-query-frontend", "hearth", ...args, ...flags);
}

function deployment(images: Images, nodeName: string): object {
  const command = ["node", "--eval", "setInterval(() => {}, 1e6)"];
  // Istio puts its proxy first if the application has to wait for it.
  const containers = [
    { name: "istio-proxy", image: images.tools, command },
    { name: "app", image: images.earlier, command },
  ];
  const matchLabels = { app: "prices" };
  const metadata = {
    labels: { ...matchLabels, "app.kubernetes.io/instance": "not-the-name" },
    annotations: { "kubectl.kubernetes.io/default-container": "app" },
  };
  const template = { metadata, spec: { nodeName, containers, terminationGracePeriodSeconds: 1 } };
  const spec = { selector: { matchLabels }, strategy: { type: "Recreate" }, template };
  return { apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "prices" }, spec };
}

async function containersOfDeployment(namespace: Namespace): Promise<{ app: string; sidecar: string }> {
  await namespace.kubectl("rollout", "status", "deployment/prices", "--timeout=5m");
  const [pod] = await namespace.list<PodObject>("pods", "app=prices");
  const idOf = (container: string): string =>
    pod!.status.containerStatuses.find(({ name }) => name === container)!.containerID.split("://")[1]!;
  return { app: idOf("app"), sidecar: idOf("istio-proxy") };
}

/** Adds a pod that is not on the profiler's node, and returns the ID that its container claims. */
async function addForeignPod(namespace: Namespace, image: string): Promise<string> {
  const id = "f".repeat(64);
  const container = { name: "foreign", image };
  const spec = { schedulerName: "nobody", containers: [container] };
  await namespace.add({ apiVersion: "v1", kind: "Pod", metadata: { name: "foreign" }, spec });
  const status = { containerStatuses: [{ ...container, containerID: `containerd://${id}` }] };
  await namespace.kubectl(
    "patch",
    "pod/foreign",
    "--subresource=status",
    "--patch",
    JSON.stringify({ status }),
  );
  return id;
}
