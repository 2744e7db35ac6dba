/*
 * Turns a pod into candidates (scrape targets before relabeling). Whoever can create a pod controls
 * its labels and annotations. They therefore never decide the host, which is always the pod's own
 * address, or the tenant.
 */
import { isIPv6 } from "node:net";
import { shorten } from "@hearth/errors";
import { containerVersion } from "@hearth/labels/identity";
import * as z from "zod";

import type { Problem } from "../problem.ts";
import { MAX_KEY_CHARACTERS, type Candidate } from "../targets/target.ts";

type Texts = Readonly<Record<string, string>>;

/** Cuts a text just above the size limit of a target, so that such a target is still rejected. */
const text = z.string().transform((value) => value.slice(0, MAX_KEY_CHARACTERS + 1));
const optionalText = text.optional();
const texts = z.record(z.string(), text).optional();
const portSchema = z.object({ name: optionalText, containerPort: z.int(), protocol: optionalText });
const containerSchema = z.object({ name: text, image: optionalText, ports: portSchema.array().optional() });
const statuses = z.object({ name: text, containerID: optionalText }).array().optional();

/** The fields that we read of a pod in the Kubernetes API. */
export const podSchema = z.object({
  metadata: z.object({
    name: text,
    namespace: text,
    uid: optionalText,
    labels: texts,
    annotations: texts,
    ownerReferences: z
      .object({ kind: text, name: text, controller: z.boolean().optional() })
      .array()
      .optional(),
  }),
  spec: z.object({
    nodeName: optionalText,
    containers: containerSchema.array().min(1),
    initContainers: containerSchema.array().optional(),
  }),
  status: z
    .object({
      phase: optionalText,
      podIP: optionalText,
      hostIP: optionalText,
      conditions: z.object({ type: text, status: text }).array().optional(),
      containerStatuses: statuses,
      initContainerStatuses: statuses,
    })
    .optional(),
});

export type Pod = z.infer<typeof podSchema>;
type Container = z.infer<typeof containerSchema>;
type Port = z.infer<typeof portSchema>;

interface Endpoint {
  readonly container: Container;
  readonly port?: Port;
}

const PREFIX = "profiles.grafana.com/";
/** The profile that each word in an annotation stands for. */
const ANNOTATED_PROFILES = {
  cpu: "process_cpu",
  memory: "memory",
  goroutine: "goroutine",
  block: "block",
  mutex: "mutex",
  fgprof: "fgprof",
};
/** These limits keep one pod from occupying the main thread. Real pods stay far below them. */
const MAX_ENTRIES = 200;
const MAX_VALUE_CHARACTERS = 2048;

/**
 * Yields a candidate for each declared port, and for each container without one, as Prometheus
 * does.
 */
export function* podCandidates(pod: Pod): Generator<Candidate> {
  if (!isRunning(pod)) return;
  const meta = podMeta(pod);
  for (const endpoint of endpointsOf(pod)) yield candidateOf(pod, endpoint, meta);
}

/** Yields a candidate for each profile that the pod's annotations ask for. */
export function* annotatedCandidates(pod: Pod): Generator<Candidate> {
  const { annotations = {} } = pod.metadata;
  const wanted = Object.entries(ANNOTATED_PROFILES).filter(
    ([word]) => annotations[`${PREFIX}${word}.scrape`] === "true",
  );
  if (wanted.length === 0 || !isRunning(pod)) return;
  const meta = podMeta(pod);
  const endpoints = endpointsOf(pod);
  for (const [word, profile] of wanted) {
    const [portName, portNumber, scheme, path] = ["port_name", "port", "scheme", "path"].map(
      (key) => annotations[`${PREFIX}${word}.${key}`],
    );
    const endpoint = endpoints.find(
      ({ port }) =>
        port !== undefined &&
        (port.protocol ?? "TCP") === "TCP" &&
        (portName ? port.name === portName : String(port.containerPort) === portNumber),
    );
    const { container } = endpoint ?? endpoints[0]!;
    const candidate = candidateOf(pod, endpoint ?? { container }, meta);
    const labels = {
      ...storedLabels(pod, container),
      ...candidate.labels,
      ...(scheme && { __scheme__: scheme }),
      ...(path && { __profile_path__: path.slice(0, MAX_VALUE_CHARACTERS) }),
    };
    yield {
      ...candidate,
      labels,
      profile,
      ...(!endpoint && { problem: noPort(word, portName || portNumber) }),
    };
  }
}

function isRunning({ status }: Pod): boolean {
  return status?.phase === "Running" && Boolean(status.podIP);
}

function endpointsOf({ spec }: Pod): Endpoint[] {
  return [...spec.containers, ...(spec.initContainers ?? [])]
    .flatMap<Endpoint>((container) =>
      container.ports?.length ? container.ports.map((port) => ({ container, port })) : { container },
    )
    .slice(0, MAX_ENTRIES);
}

function candidateOf(pod: Pod, { container, port }: Endpoint, meta: Texts): Candidate {
  const { podIP = "", containerStatuses = [], initContainerStatuses = [] } = pod.status ?? {};
  const status = [...containerStatuses, ...initContainerStatuses].find(({ name }) => name === container.name);
  const host = isIPv6(podIP) ? `[${podIP}]` : podIP;
  const labels = {
    ...meta,
    __address__: port ? `${host}:${port.containerPort}` : host,
    __meta_kubernetes_pod_container_name: container.name,
    __meta_kubernetes_pod_container_image: container.image ?? "",
    __meta_kubernetes_pod_container_id: status?.containerID ?? "",
    __meta_kubernetes_pod_container_init: String(!pod.spec.containers.includes(container)),
    __meta_kubernetes_pod_container_port_name: port?.name ?? "",
    __meta_kubernetes_pod_container_port_number: String(port?.containerPort ?? ""),
    __meta_kubernetes_pod_container_port_protocol: port?.protocol ?? "",
    version: versionOf(pod, container),
  };
  return { labels, runId: `${pod.metadata.uid} ${status?.containerID}` };
}

function podMeta({ metadata, spec, status = {} }: Pod): Texts {
  const controller = metadata.ownerReferences?.find((owner) => owner.controller);
  const readiness = status.conditions?.find(({ type }) => type === "Ready")?.status ?? "unknown";
  const meta: Record<string, string> = {
    __meta_kubernetes_namespace: metadata.namespace,
    __meta_kubernetes_pod_name: metadata.name,
    __meta_kubernetes_pod_uid: metadata.uid ?? "",
    __meta_kubernetes_pod_ip: status.podIP ?? "",
    __meta_kubernetes_pod_host_ip: status.hostIP ?? "",
    __meta_kubernetes_pod_node_name: spec.nodeName ?? "",
    __meta_kubernetes_pod_phase: status.phase ?? "",
    __meta_kubernetes_pod_ready: readiness.toLowerCase(),
    __meta_kubernetes_pod_controller_kind: controller?.kind ?? "",
    __meta_kubernetes_pod_controller_name: controller?.name ?? "",
  };
  for (const [kind, texts] of Object.entries({ label: metadata.labels, annotation: metadata.annotations })) {
    for (const [name, value] of asLabels(texts)) {
      meta[`__meta_kubernetes_pod_${kind}_${name}`] = value;
      meta[`__meta_kubernetes_pod_${kind}present_${name}`] = "true";
    }
  }
  return meta;
}

/** Returns the labels that Pyroscope's Helm chart stores, so that existing queries keep working. */
function storedLabels({ metadata }: Pod, container: Container): Texts {
  const { annotations = {} } = metadata;
  const own = asLabels(metadata.labels).filter(([name]) => !name.startsWith("__"));
  const service = Object.entries({
    service_name:
      annotations[`${PREFIX}service_name`] || annotations["resource.opentelemetry.io/service.name"],
    service_repository: annotations[`${PREFIX}service_repository`],
    service_git_ref: annotations[`${PREFIX}service_git_ref`],
    service_root_path: annotations[`${PREFIX}service_root_path`],
  }).flatMap(([name, value]) => (value ? [[name, value] as const] : []));
  const place = { namespace: metadata.namespace, pod: metadata.name, container: container.name };
  return { ...Object.fromEntries([...own, ...service]), ...place };
}

function versionOf({ metadata: { labels, annotations } }: Pod, { image = "" }: Container): string {
  const [name = "", digest] = image.split("@");
  const tag = name.split("/").at(-1)!.split(":")[1];
  const annotated = annotations?.["resource.opentelemetry.io/service.version"];
  return annotated || containerVersion({ podLabel: (key) => labels?.[key], tag, digest });
}

function asLabels(texts: Texts = {}): (readonly [string, string])[] {
  return Object.entries(texts)
    .filter(([, value]) => value.length <= MAX_VALUE_CHARACTERS)
    .slice(0, MAX_ENTRIES)
    .map(([name, value]) => [name.replaceAll(/\W/gu, "_"), value]);
}

function noPort(word: string, wanted: string | undefined): Problem {
  return {
    reason: "invalid_target",
    message: wanted
      ? `no container declares the TCP port ${shorten(wanted)}`
      : "the annotations name no port",
    remedy: `list the port under the container's ports, and name it in ${PREFIX}${word}.port or ${word}.port_name`,
  };
}
