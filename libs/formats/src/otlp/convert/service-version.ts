import { containerVersion, VERSION_LABELS } from "@hearth/labels/identity";

import type { TextAttribute } from "./attribute-reader.ts";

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
