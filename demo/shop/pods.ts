import { jitter, noise } from "./noise.ts";
import type { Language, Service } from "./services.ts";

export interface Pod {
  readonly index: number;
  readonly region: string;
  /** The pod's share of the service's load. */
  readonly share: number;
  /** When the pod sends its profiles, as a fraction of the interval between profiles. */
  readonly phase: number;
}

const REGIONS = [
  { region: "eu-west-1", load: 1 },
  { region: "us-east-1", load: 1.3 },
  { region: "ap-south-1", load: 0.6 },
];

const SPIES: Record<Language, string> = {
  go: "gospy",
  java: "javaspy",
  node: "nodespy",
  python: "pyspy",
  rust: "ebpfspy",
};

export function podsOf({ name, podCount = 2 }: Service): Pod[] {
  const perRegion = Math.ceil(podCount / REGIONS.length);
  const pods = REGIONS.flatMap((region) => Array.from({ length: perRegion }, () => region))
    .slice(0, podCount)
    .map(({ region, load }, index) => ({ index, region, load: load * jitter(0.08, name, index) }));
  const total = pods.reduce((sum, pod) => sum + pod.load, 0);
  return pods.map(({ index, region, load }) => ({
    index,
    region,
    share: load / total,
    phase: (index + noise(name)) / podCount,
  }));
}

export function podLabels(service: Service, pod: Pod, version: string): Record<string, string> {
  const replicaSet = noise(service.name, version).toString(16).slice(2, 8);
  const suffix = noise(service.name, version, pod.index).toString(36).slice(2, 7);
  return {
    service_name: service.name,
    namespace: service.namespace,
    pyroscope_spy: SPIES[service.language],
    region: pod.region,
    pod: `${service.name}-${replicaSet}-${suffix}`,
    version,
  };
}
