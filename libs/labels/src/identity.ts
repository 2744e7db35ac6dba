/*
 * A program is identified by its service, its version and its instance. Senders spell these in many
 * ways, so everything that writes or reads them takes its rules from this file. It has no imports,
 * because the UI uses it too.
 */

/** The labels that can name a service's release, in order of preference. */
export const VERSION_LABELS: readonly string[] = [
  "version",
  "service_version",
  "service.version",
  "app_version",
  "app_kubernetes_io_version",
  "service_git_ref",
];

/** The labels that tell where the source code of a release is. */
export const SOURCE_LABELS = {
  repository: "service_repository",
  gitRef: "service_git_ref",
  rootPath: "service_root_path",
} as const;

/** The labels that tell how a release was built, in the spellings of the SDKs and OpenTelemetry. */
export const BUILD_LABELS = {
  runtimeVersion: ["process.runtime.version", "process_runtime_version"],
  repository: [SOURCE_LABELS.repository, "vcs.repository.url.full"],
  revision: [SOURCE_LABELS.gitRef, "vcs.ref.head.revision"],
} as const;

/** The labels that can name a pod, in order of preference. */
export const POD_LABELS: readonly string[] = [
  "pod",
  "pod_name",
  "k8s_pod_name",
  "k8s.pod.name",
  "kubernetes_pod_name",
];

/** The labels that can name the process that sent a profile, in order of preference. */
export const INSTANCE_LABELS: readonly string[] = [
  ...POD_LABELS,
  "service_instance_id",
  "service.instance.id",
  "instance",
  "instance_id",
  "container_id",
  "container.id",
  "hostname",
  "host",
  "host_name",
  "host.name",
];

/** The labels that can name the kind of request that a sample worked for, in order of preference. */
export const ENDPOINT_LABELS: readonly string[] = [
  "endpoint",
  "span_name",
  "span.name",
  "route",
  "http_route",
  "http.route",
  "handler",
  "controller",
  "rpc_method",
  "rpc.method",
  "grpc_method",
  "transaction",
];

/**
 * Matches the labels that name a region or a kind of machine. The analysis of regressions never
 * compares instances that differ in one of these labels.
 */
export const REGION_OR_MACHINE =
  /(?:^|[._])(?:region|arch|(?:node|instance|machine|host|cpu)[._]?(?:type|model|family))$/iu;

/** Matches the other labels that say where an instance runs. */
export const PLACE = /(?:^|[._])(?:cluster|zone|dc|datacenter|env|environment)(?:[._]name)?$/iu;

/**
 * Picks the labels that identify an instance. They include where it runs, because a pod called
 * `web-0` may exist in every cluster.
 */
export function identifyingLabels(names: readonly string[]): string[] {
  return names
    .filter((name) => INSTANCE_LABELS.includes(name) || REGION_OR_MACHINE.test(name) || PLACE.test(name))
    .sort();
}

/** The labels that can name a namespace, in order of preference. */
export const NAMESPACE_LABELS: readonly string[] = [
  "namespace",
  "k8s.namespace.name",
  "k8s_namespace_name",
  "kubernetes_namespace",
  "service.namespace",
  "service_namespace",
];

/** The labels that can name a container within its pod, in order of preference. */
export const CONTAINER_LABELS: readonly string[] = ["container", "k8s.container.name", "k8s_container_name"];

/** This label marks the profiles of an eBPF profiler, which may duplicate those of an SDK. */
export const EBPF = { name: "profiler", value: "ebpf" } as const;

/** Profiles that differ in one of these labels come from different workloads or profilers. */
export const WORKLOAD_LABELS: readonly string[] = [...NAMESPACE_LABELS, ...CONTAINER_LABELS, EBPF.name];

/** These sample labels name a thread pool, and the class of an allocated or locked object. */
export const THREAD_LABEL = "thread_name";
export const CLASS_LABEL = "object_class";

/** If a sample label has too many values, this replaces those with the smallest sample totals. */
export const OVERFLOW_VALUE = "[other]";

/** Service meshes and operators inject containers with these names. */
const SIDECARS = `istio-proxy istio-init istio-validation linkerd-proxy linkerd-init envoy envoy-sidecar
  kuma-sidecar consul-dataplane daprd queue-proxy cloud-sql-proxy cloudsql-proxy vault-agent
  vault-agent-init oauth2-proxy kube-rbac-proxy config-reloader otc-container jaeger-agent fluent-bit`;
const SHORT_DIGEST_LENGTH = 12;

/** Returns the value of the first of `names` that is set, or an empty string. */
export function firstValue(
  labels: Readonly<Record<string, string | undefined>>,
  names: readonly string[],
): string {
  return labels[names.find((name) => labels[name]) ?? ""] ?? "";
}

export interface PodContainer {
  readonly name: string;
  /** The name of the Deployment or other workload that the pod belongs to. */
  readonly workload: string;
  /** The container that the pod names as its main one, if it does. */
  readonly mainContainer?: string | undefined;
}

/**
 * Tells whether a container is known to assist its pod's application. We don't compare it with the
 * pod's other containers, because a profiler reports only those that are busy at the moment.
 */
export function isSidecar({ name, workload, mainContainer }: PodContainer): boolean {
  if (mainContainer) return name !== mainContainer;
  // In a workload such as `envoy-gateway`, the proxy is the application.
  return SIDECARS.split(/\s+/u).includes(name) && !workload.includes(name);
}

export interface ContainerRelease {
  /** Returns one of the pod's labels. */
  readonly podLabel: (key: string) => string | undefined;
  readonly tag: string | undefined;
  /** The image's digest, such as `sha256:…`, or a reference that ends with it. */
  readonly digest: string | undefined;
}

/**
 * Returns the version of a container, or an empty string if nothing reveals it. The tag `latest`
 * names no release, so the start of the digest takes its place.
 */
export function containerVersion({ podLabel, tag, digest = "" }: ContainerRelease): string {
  const start = digest.lastIndexOf(":") + 1;
  const ofImage = tag && tag !== "latest" ? tag : digest.slice(start, start + SHORT_DIGEST_LENGTH);
  return podLabel("version") || podLabel("app.kubernetes.io/version") || ofImage;
}
