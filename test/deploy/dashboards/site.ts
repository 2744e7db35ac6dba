/**
 * Starts everything that one Prometheus watches: a cluster with the labels that the chart's
 * ServiceMonitor gives it, a single process with those of the Compose file, and a foreign server.
 */
import { once } from "node:events";
import { copyFileSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";

import { S3TestServer } from "@hearth/testing";

import { Cluster, TEST_CERTIFICATE } from "../../faults/cluster/cluster.ts";
import { plantedFaults } from "../../overload/containment/planted-faults.ts";
import { TYPE } from "../../integration/deletion/deletion-client.ts";
import { type Component, COMPONENTS } from "../../faults/durability/components.ts";
import { ServerProcess } from "../../support/server-process.ts";
import { KnownLoad, smallProfile } from "./known-load.ts";
import { Prometheus, type Target } from "./prometheus.ts";

export const NAMESPACE = "profiling";
export const BUCKET_DELAY_MS = 100;
/** A bucket as slow as a real one keeps requests in progress, so that scrapes see some. */
export const HEALTHY_BUCKET: S3TestServer["plan"] = () => ({ delayMs: BUCKET_DELAY_MS });

const SECRET = "0123456789abcdef".repeat(4);
export const FILES = {
  overrides: `
    overrides:
      greedy: { ingestion_rate_mb: 0.0001, max_profile_size_bytes: 20000, ingestion_burst_size_mb: 0.02 }
      ads:
        recording_rules:
          - { metric_name: profiles_recorded_cpu, matchers: ['{__profile_type__="${TYPE}"}'] }`,
  tokens: `
    anonymous: { tenants: all, roles: [write, read, edit, monitor] }
    tokens: [{ name: agents, sha256: [${"ab".repeat(32)}], roles: [write], expires: 2099-01-01 }]`,
  secret: SECRET,
  "secret-of-secured": SECRET,
};

/** A Pyroscope that runs beside Hearth exports many of the same metrics. */
const FOREIGN_METRICS = `pyroscope_build_info{goversion="go1.25.1"} 1\nprocess_resident_memory_bytes 1\n`;

export type Site = Awaited<ReturnType<typeof startSite>>;

export async function startSite(dir: string, opened: AsyncDisposableStack) {
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(dir, name), text);
  const [s3, singleS3] = [opened.use(await S3TestServer.start()), opened.use(await S3TestServer.start())];
  s3.plan = singleS3.plan = HEALTHY_BUCKET;
  const receiver = { status: 204 };
  const receiverUrl = await serve(opened, (_request, response) => response.writeHead(receiver.status).end());
  const programUrl = await serve(opened, (_request, response) => response.end(smallProfile()));
  writeFileSync(join(dir, "scrape"), scrapeConfig(new URL(programUrl).host));
  const common = [...commonFlags(dir), `-ruler.remote-write-url=${receiverUrl}`];
  const flags = [...common, ...s3.flags];
  const single = opened.use(
    await ServerProcess.start({ dir: join(dir, "single"), flags: [...common, ...singleS3.flags] }),
  );
  const sizes = { distributor: 2, "segment-writer": 2, metastore: 3, "query-frontend": 2 };
  const cluster = opened.use(
    await Cluster.start({ dir, sizes, flags, optionsOf: () => ({ env: plantedFaults(dir) }) }),
  );
  const secured = opened.use(await startSecuredFrontend(dir, cluster, flags));
  const urlsOf = (component: Component): string[] => cluster.members(component).map(({ url }) => url);

  const prometheus = opened.use(
    await Prometheus.start(dir, [
      ...COMPONENTS.flatMap((component) =>
        urlsOf(component).map((url, index) => podTarget(url, component, index)),
      ),
      podTarget(secured.url, "query-frontend", sizes["query-frontend"]),
      { url: single.url, labels: { job: "hearth" } },
      {
        url: await serve(opened, respondAsForeignServer),
        labels: { namespace: NAMESPACE, job: "pyroscope" },
      },
    ]),
  );
  const urls = { push: urlsOf("distributor"), query: urlsOf("query-frontend") };
  const loads = {
    cluster: opened.use(new KnownLoad(urls)),
    single: opened.use(new KnownLoad({ push: [single.url], query: [single.url] })),
  };
  const buckets = { cluster: s3, single: singleS3 };
  return {
    dir,
    cluster,
    secured,
    prometheus,
    buckets,
    receiver,
    loads,
    pushUrl: urls.push[0]!,
    queryUrl: urls.query[0]!,
  };
}

/** Scraping and the rule add little load, so that the dashboards still agree with the clients. */
function scrapeConfig(address: string): string {
  return `
    scrape_configs:
      - job_name: programs
        tenant: scraped
        scrape_interval: 10s
        static_configs: [{ targets: ["${address}"] }]
        relabel_configs: [{ source_labels: [__name__], regex: process_cpu, action: keep }]`;
}

function commonFlags(dir: string): string[] {
  return [
    "-auth.multitenancy-enabled=true",
    `-auth.file=${join(dir, "tokens")}`,
    `-auth.secret-file=${join(dir, "secret")}`,
    "-auth.reload-period=1s",
    `-runtime-config.file=${join(dir, "overrides")}`,
    "-runtime-config.reload-period=1s",
    "-memory-limit=2GiB",
    `-scrape.config-file=${join(dir, "scrape")}`,
    "-ruler.enabled",
    "-ruler.evaluation-interval=20s",
    "-ruler.evaluation-delay=5s",
    // These limits are far above the normal load, but low enough for a test to exceed them.
    "-segment-writer.max-in-flight-bytes=1MiB",
    "-segment-writer.max-segment-bytes=1MiB",
    "-query-backend.max-concurrent-reads=20",
  ];
}

/**
 * Starts a frontend with TLS and its own copy of the secret, so that both can be broken alone.
 * It is also the cluster's scraper.
 */
function startSecuredFrontend(
  dir: string,
  cluster: Cluster,
  flags: readonly string[],
): Promise<ServerProcess> {
  copyFileSync(`${TEST_CERTIFICATE}.crt`, join(dir, "certificate"));
  const addresses = (["metastore", "query-backend", "distributor"] as const).map(
    (component) =>
      `-${component}.address=${cluster
        .members(component)
        .map(({ rpcAddress }) => rpcAddress)
        .join()}`,
  );
  return ServerProcess.start({
    dir: join(dir, "secured"),
    flags: [
      ...flags,
      ...addresses,
      "-target=query-frontend,scraper",
      `-auth.secret-file=${join(dir, "secret-of-secured")}`,
      `-server.http-tls-cert-path=${join(dir, "certificate")}`,
      `-server.http-tls-key-path=${TEST_CERTIFICATE}.key`,
    ],
  });
}

const respondAsForeignServer: RequestListener = (_request, response) =>
  response.setHeader("content-type", "text/plain; version=0.0.4").end(FOREIGN_METRICS);

async function serve(opened: AsyncDisposableStack, listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  await once(opened.use(server).listen(0, "127.0.0.1"), "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/**
 * The Prometheus Operator names a job after its Service, and the chart has one for each component.
 */
export function podTarget(url: string, component: Component, index: number): Target {
  const job = `hearth-${component}`;
  return { url, labels: { namespace: NAMESPACE, job, service: job, pod: `${job}-${index}` } };
}
