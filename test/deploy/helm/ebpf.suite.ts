// The scenario `ebpf` of the Kubernetes suite runs what these tests only render.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { CONTAINER_LABELS, NAMESPACE_LABELS, POD_LABELS } from "@hearth/labels/identity";
import { describe, expect, it } from "@jest/globals";
import { parse } from "yaml";

import { CHART, DEPLOY, render } from "./render.ts";
import { parseManifests, type Manifest } from "./settings-of.ts";

const MICROSERVICES = `--values=${join(CHART, "values-microservices.yaml")}`;
const TOKEN = "auth.existingSecret=auth,ebpf.token.existingSecret=token";
const MULTITENANCY = "pyroscope.structuredConfig.multitenancy_enabled=true";
const CERTIFICATES =
  "tls.existingSecret=tls,tls.clientCa.existingSecret=ca,tls.clientAuth=RequireAndVerifyClientCert,tls.probeSecret=probe";

interface Profiler {
  /** Returns the profiler's object of a kind, or another object if a name is given. */
  readonly find: (kind: string, name?: string) => Manifest | undefined;
  readonly pod: object;
  readonly config: {
    readonly processors: {
      readonly "resource/claims": { attributes: [{ action: string; pattern: string }] };
      readonly k8s_attributes: { extract: { annotations: { tag_name: string }[] } };
    };
    readonly exporters: { readonly otlp_http: { readonly headers: object } };
  };
}

async function renderProfiler(values = "", ...flags: string[]): Promise<Profiler> {
  const manifests = parseManifests(await render(...flags, `--set=ebpf.enabled=true,${values}`));
  const find = (kind: string, name = "hearth-ebpf"): Manifest | undefined =>
    manifests.find((each) => each.kind === kind && each.metadata.name === name);
  const config = parse(find("ConfigMap")!.data!["collector.yaml"]!) as Profiler["config"];
  return { find, pod: find("DaemonSet")!.spec!.template!, config };
}

describe("the eBPF profiler", () => {
  it("is off by default", async () => {
    expect(await render()).not.toMatch(/ebpf|privileged/u);
  });

  it("may only list and watch pods, and watches only those of its node", async () => {
    const { find, pod, config } = await renderProfiler();
    expect(find("ClusterRole", "hearth-ebpf.hearth")).toMatchObject({
      rules: [{ apiGroups: [""], resources: ["pods"], verbs: ["list", "watch"] }],
    });
    expect(find("ClusterRoleBinding", "hearth-ebpf.hearth")).toMatchObject({
      subjects: [find("ServiceAccount")!.metadata].map(({ name }) => ({ name })),
    });
    const env = [{ name: "NODE_NAME", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }];
    expect(pod).toMatchObject({ spec: { serviceAccountName: "hearth-ebpf", containers: [{ env }] } });
    expect(config).toHaveProperty("processors.k8s_attributes.filter.node_from_env_var", "NODE_NAME");
  });

  it("lets neither a pod nor its processes say where they run", async () => {
    const { config } = await renderProfiler();
    expect(config).toHaveProperty("service.pipelines.profiles.processors.0", "resource/claims");
    const { extract } = config.processors.k8s_attributes;
    const [{ action, pattern }] = config.processors["resource/claims"].attributes;
    const survives = (key: string): boolean => action !== "delete" || !new RegExp(pattern, "u").test(key);
    const places = [...NAMESPACE_LABELS, ...POD_LABELS, ...CONTAINER_LABELS, "k8s.deployment.name"];
    const own = ["service.name", "service.version", "container.id"];
    // The service's namespace counts only where there is none from Kubernetes.
    expect([...places, ...own].filter(survives)).toEqual(["service.namespace", "service_namespace", ...own]);
    expect(extract).not.toHaveProperty("otel_annotations");
    expect(extract.annotations.map((rule) => rule.tag_name)).toEqual([
      "service.name",
      "service.version",
      "deployment.environment.name",
      "k8s.pod.default_container",
    ]);
  });

  it.each([
    { flags: [], target: "hearth" },
    { flags: [MICROSERVICES], target: "hearth-distributor" },
  ])("sends to $target, whose NetworkPolicy admits it", async ({ flags, target }) => {
    const values =
      "networkPolicy.clients[0].podSelector.matchLabels.app=shop,networkPolicy.egress[0].to=null";
    const { find, pod, config } = await renderProfiler(values, ...flags);
    expect(config).toHaveProperty("exporters.otlp_http.endpoint", "http://hearth.hearth.svc:4040");
    const labels = { "app.kubernetes.io/name": "hearth", "app.kubernetes.io/instance": "hearth" };
    const peers = [{ podSelector: { matchLabels: labels } }];
    expect(pod).toMatchObject({ metadata: { labels } });
    expect(find("NetworkPolicy", target)).toHaveProperty("spec.ingress.0", { from: peers });
    expect(find("NetworkPolicy")?.spec).toMatchObject({
      ingress: [],
      egress: expect.arrayContaining([{ to: peers }, { ports: [{ port: 443 }, { port: 6443 }] }]),
    });
  });

  it.each([
    { values: MULTITENANCY, headers: { "X-Scope-OrgID": "anonymous" } },
    { values: TOKEN, headers: { Authorization: "Bearer ${env:HEARTH_TOKEN}" } },
    {
      values: `${TOKEN},${MULTITENANCY},ebpf.tenant=acme`,
      headers: { Authorization: "Bearer ${env:HEARTH_TOKEN}", "X-Scope-OrgID": "acme" },
    },
  ])("sends the right headers with $values", async ({ values, headers }) => {
    expect((await renderProfiler(values)).config.exporters.otlp_http.headers).toEqual(headers);
  });

  it("follows Hearth's port, path prefix and TLS, and never sees the server's key", async () => {
    const server = "pyroscope.service.port=443,pyroscope.extraArgs.server\\.path-prefix=/hearth";
    const { pod, config } = await renderProfiler(`${server},${CERTIFICATES},ebpf.tls.clientSecret=client`);
    expect(config.exporters.otlp_http).toMatchObject({
      endpoint: "https://hearth.hearth.svc:443/hearth",
      tls: { cert_file: "/etc/hearth/client/tls.crt" },
    });
    const secret = { secretName: "tls", optional: true, items: [{ key: "ca.crt", path: "ca.crt" }] };
    expect(pod).toMatchObject({ spec: { volumes: expect.arrayContaining([{ name: "ca", secret }]) } });
  });

  it("merges further configuration over its own, and restarts for it", async () => {
    const before = await renderProfiler();
    const after = await renderProfiler("ebpf.extraConfig.receivers.profiling.samples_per_second=50");
    expect(after.config).toEqual({ ...before.config, receivers: { profiling: { samples_per_second: 50 } } });
    expect(after.pod).not.toEqual(before.pod);
  });

  it("has the version of the Collector that the suites build", async () => {
    const modules = readFileSync(
      join(DEPLOY, "../test/interop/clients/programs/otlp/collector/go.mod"),
      "utf8",
    );
    const [, version] = /collector\/otelcol v(\S+)/u.exec(modules)!;
    const image = `docker.io/otel/opentelemetry-collector-ebpf-profiler:${version}`;
    expect((await renderProfiler()).pod).toMatchObject({ spec: { containers: [{ image }] } });
  });

  it.each([
    ["auth.existingSecret=auth", "set ebpf.token.existingSecret"],
    [CERTIFICATES, "Set ebpf.tls.clientSecret"],
    ["ebpf.tls.serverName=example.com", "Hearth serves plain HTTP"],
    ["ebpf.tenant=acme", "multi-tenancy is off"],
    ["ebpf.resources.requests.memory=2Gi", "Set ebpf.resources.limits.memory"],
  ])("rejects %s", async (values, message) => {
    await expect(renderProfiler(values)).rejects.toThrow(message);
  });
});
