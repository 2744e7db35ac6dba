import { containerVersion, isSidecar, VERSION_LABELS } from "@hearth/labels/identity";

import { MAIN_CONTAINER_KEY, type TextAttribute } from "./attributes.ts";

/** A possible value for `service_name`. The candidate with the lowest rank is used. */
export interface ServiceCandidate {
  readonly name: string;
  readonly rank: number;
}

const UNKNOWN_SERVICE = "unknown_service";

const WORKLOAD_KEYS = [
  "k8s.deployment.name",
  "k8s.statefulset.name",
  "k8s.daemonset.name",
  "k8s.cronjob.name",
  "k8s.replicaset.name",
  "k8s.job.name",
];
const CONTAINER_KEY = "k8s.container.name";

/**
 * The attributes that can name a service, in order of preference. Pod names and container IDs are
 * deliberately missing, because every restart would create a new service.
 */
const KEYS = [
  "service.name",
  "process.environment_variable.OTEL_SERVICE_NAME",
  ...WORKLOAD_KEYS,
  CONTAINER_KEY,
];

/** The suffixes that Kubernetes generates for each rollout and for each run of a cron job. */
const GENERATED_SUFFIXES: ReadonlyMap<string, RegExp> = new Map([
  ["k8s.replicaset.name", /(?<=.)-[4-9bcdf]{6,10}$/u],
  ["k8s.job.name", /(?<=.)-\d{8,10}$/u],
]);

const PLACEHOLDER_RANK = KEYS.length;
const EXECUTABLE_RANK = PLACEHOLDER_RANK + 1;

export const NO_SERVICE: ServiceCandidate = { name: UNKNOWN_SERVICE, rank: EXECUTABLE_RANK + 1 };

/** Returns whether `name` is OpenTelemetry's placeholder for a service that nobody has named. */
export function isUnknownService(name: string): boolean {
  return name === UNKNOWN_SERVICE || name.startsWith(`${UNKNOWN_SERVICE}:`);
}

/**
 * Returns the best service name that the attributes offer. If ranks tie, the first name wins. Only
 * the main container gets a Kubernetes workload's name. A sidecar is called `WORKLOAD/CONTAINER`.
 */
export function serviceOf(attributes: readonly TextAttribute[]): ServiceCandidate {
  const best = attributes.reduce((known, each) => betterService(known, candidateOf(each)), NO_SERVICE);
  if (!WORKLOAD_KEYS.includes(KEYS[best.rank] ?? "")) return best;
  const valueOf = (wanted: string): string | undefined =>
    attributes.find(({ key, value }) => key === wanted && value !== "")?.value;
  const name = valueOf(CONTAINER_KEY);
  if (!name || !isSidecar({ name, workload: best.name, mainContainer: valueOf(MAIN_CONTAINER_KEY) }))
    return best;
  return { ...best, name: `${best.name}/${name}` };
}

/** Returns the candidate with the lower rank, or `first` if their ranks are equal. */
export function betterService(first: ServiceCandidate, second: ServiceCandidate): ServiceCandidate {
  return second.rank < first.rank ? second : first;
}

/** Returns whether an attribute with this key can influence the service name. */
export function namesService(key: string): boolean {
  return key === "process.executable.name" || KEYS.includes(key);
}

function candidateOf({ key, value }: TextAttribute): ServiceCandidate {
  if (value === "" || value === UNKNOWN_SERVICE || !namesService(key)) return NO_SERVICE;
  const rank = KEYS.indexOf(key);
  if (rank < 0) return { name: `${UNKNOWN_SERVICE}:${value}`, rank: EXECUTABLE_RANK };
  // SDKs fill in a placeholder such as `unknown_service:java`, which must not hide a real name.
  if (isUnknownService(value)) return { name: value, rank: PLACEHOLDER_RANK };
  const suffix = GENERATED_SUFFIXES.get(key);
  return { name: suffix ? value.replace(suffix, "") : value, rank };
}

const VERSION_KEY = "service.version";
/** The OpenTelemetry Collector has used both of these prefixes for a pod's labels. */
const POD_LABEL_PREFIXES = ["k8s.pod.label.", "k8s.pod.labels."];

/**
 * Gives a resource the version of its container, unless the sender has set one. The Collector
 * copies the tag `latest` into `service.version`, which does not count as a version.
 */
export function withVersion(attributes: readonly TextAttribute[]): readonly TextAttribute[] {
  const isVersion = ({ key, value }: TextAttribute): boolean =>
    VERSION_LABELS.includes(key) && value !== "" && value !== "latest";
  if (attributes.some(isVersion)) return attributes;
  const valueOf = (...keys: string[]): string | undefined =>
    attributes.find(({ key, value }) => keys.includes(key) && value !== "")?.value;
  const value = containerVersion({
    podLabel: (key) => valueOf(...POD_LABEL_PREFIXES.map((prefix) => prefix + key)),
    tag: valueOf("container.image.tag", "container.image.tags"),
    digest: valueOf("container.image.repo_digests"),
  });
  return value === "" ? attributes : [{ key: VERSION_KEY, value }, ...attributes];
}
