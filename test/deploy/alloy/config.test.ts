import { readFileSync } from "node:fs";

import { expect, it } from "@jest/globals";

import { createRelabeler, labelSet, labelValue, type RelabelRule } from "@hearth/labels";

import {
  annotatedCandidates,
  type Pod,
} from "../../../services/addons/scraper/src/discovery/pod-candidates.ts";

const CONFIG = readFileSync(new URL("../../../deploy/alloy/config.alloy", import.meta.url), "utf8");
const DIGEST = `sha256:${"0123456789abcdef".repeat(4)}`;
const SCRAPED = { "profiles.grafana.com/cpu.scrape": "true", "profiles.grafana.com/cpu.port": "6060" };

const IMAGES = ["shop", "registry:5000/team/shop"].flatMap((name) =>
  ["", ":1.2.0", ":latest", ":latest-2"].flatMap((tag) => [name + tag, `${name}${tag}@${DIGEST}`]),
);
const METADATA: Partial<Pod["metadata"]>[] = [
  {},
  { labels: { "app.kubernetes.io/version": "2" } },
  { labels: { "app.kubernetes.io/version": "2", version: "3" } },
  { labels: { version: "3" }, annotations: { "resource.opentelemetry.io/service.version": "4" } },
  { annotations: { "resource.opentelemetry.io/service.name": "a" } },
  {
    annotations: { "resource.opentelemetry.io/service.name": "a", "profiles.grafana.com/service_name": "b" },
  },
];

it.each(IMAGES)("Alloy identifies a pod with the image %s as our scraper does", (image) => {
  const relabeler = createRelabeler(rulesOf("running"));
  for (const { labels, annotations } of METADATA) {
    const [candidate] = annotatedCandidates({
      metadata: { name: "cart-0", namespace: "shop", labels, annotations: { ...SCRAPED, ...annotations } },
      spec: { containers: [{ name: "cart", image, ports: [{ containerPort: 6060 }] }] },
      status: { phase: "Running", podIP: "10.0.0.1" },
    });
    const ours: Record<string, string> = { service_name: "shop/cart", ...candidate!.labels };
    const discovered = Object.entries(ours).filter(([name]) => name.startsWith("__meta_"));
    const alloys = relabeler.relabel(labelSet(discovered.map(([name, value]) => ({ name, value }))))!;
    const names = ["service_name", "namespace", "pod", "container", "version"];
    expect(names.map((name) => labelValue(alloys, name))).toEqual(names.map((name) => ours[name]));
  }
});

/** Reads the rules of a `discovery.relabel` block, whose values must also be valid JSON. */
function rulesOf(name: string): RelabelRule[] {
  const [block = ""] = CONFIG.split(`discovery.relabel "${name}" {`)[1]!.split("\n}");
  return block
    .split("rule {")
    .slice(1)
    .map((rule) =>
      Object.fromEntries(
        Array.from(rule.matchAll(/^\t\t(\w+) +=(.*)$/gmu), ([, key = "", value = ""]) => [
          key.replace("_l", "L"),
          JSON.parse(value),
        ]),
      ),
    );
}
