// The checks of the chart and the manifests that need no tools.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "@jest/globals";
import { parse } from "yaml";

import { parseJobs } from "../../../services/addons/scraper/src/jobs/job-config.ts";
import { runProgram } from "../../support/commands.ts";
import { DEPLOY, valueSets } from "./render.ts";
import { parseManifests, settingsOf, settingsOfWorkloads } from "./settings-of.ts";

it("the schema and the README of the chart match its values", async () => {
  await runProgram("node", [join(DEPLOY, "..", "scripts", "generate-chart.mjs"), "--check"]);
});

it.each([...valueSets])("the server accepts the settings of $name", ({ goldenPath }) => {
  const workloads = settingsOfWorkloads(parseManifests(readFileSync(goldenPath, "utf8")));
  const founders = workloads.filter(({ metastore }) => metastore.bootstrapPeers.includes(metastore.serverId));
  expect(founders).toHaveLength(1);
});

it.each([...valueSets].filter(({ name }) => name !== "trial"))(
  "the scraper accepts the jobs of $name",
  ({ goldenPath }) => {
    const manifests = parseManifests(readFileSync(goldenPath, "utf8"));
    const { scrape, process } = settingsOfWorkloads(manifests).find(({ scrape }) => scrape.configFile)!;
    const file = manifests.find(({ data }) => data?.["scrape.yaml"])!.data!["scrape.yaml"]!;
    expect(parseJobs(file, { ...scrape, ...process })[0]?.entry.pod_annotations).toBe(true);
  },
);

it("the server accepts the settings of the compose file, which runs every service", () => {
  const { services } = parse(readFileSync(join(DEPLOY, "docker-compose.yaml"), "utf8"), { merge: true }) as {
    services: Record<string, { build?: string; command: string[]; environment: Record<string, string> }>;
  };
  const targets = Object.values(services)
    .filter(({ build }) => build !== undefined)
    .flatMap(({ command, environment }) => settingsOf(command, environment).process.target);
  expect(new Set(targets).size).toBe(6);
});

it("the compose file has Prometheus scrape every process, and gives Grafana the dashboards", () => {
  const read = (path: string): unknown => parse(readFileSync(join(DEPLOY, path), "utf8"), { merge: true });
  const { services } = read("docker-compose.yaml") as {
    services: Record<string, { build?: string; volumes?: string[] }>;
  };
  const targets = Object.keys(services).flatMap((name) => (services[name]?.build ? `${name}:4040` : []));
  expect(read("prometheus/prometheus.yaml")).toMatchObject({
    scrape_configs: [{ static_configs: [{ targets }] }],
  });

  const mounts = Object.values(services)
    .flatMap(({ volumes = [] }) => volumes.filter((volume) => volume.startsWith("./")))
    .map((volume) => volume.split(":") as [string, string]);
  expect(mounts.filter(([source]) => !existsSync(join(DEPLOY, source)))).toEqual([]);
  expect(read("grafana/provisioning/dashboards/hearth.yaml")).toMatchObject({
    providers: [{ options: { path: new Map(mounts).get("./helm/hearth/dashboards") } }],
  });
});
