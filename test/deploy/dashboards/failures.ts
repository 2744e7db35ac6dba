/** The queries that show only failures, each with a real failure that it must show. */
import { copyFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { metricOf, TEST_CERTIFICATE } from "../../faults/cluster/cluster.ts";
import { flood } from "../../faults/cluster/flood.ts";
import { push, query } from "./known-load.ts";
import { FILES, HEALTHY_BUCKET, type Site } from "./site.ts";

export interface Failure {
  readonly name: string;
  /** The names of the queries that must rise above `normalUpTo`, and must not do so without it. */
  readonly shownBy: readonly string[];
  /** The highest value that a healthy installation may show. The default is 0. */
  readonly normalUpTo?: number;
  readonly start?: (site: Site) => unknown;
  /** Runs until the queries show the failure, because a rate needs several events. */
  readonly repeat?: (site: Site) => Promise<unknown>;
  readonly end?: (site: Site) => unknown;
}

const UNLUCKY_TENANT = "tenant-with-a-lost-segment";

/** The failures happen in this order. Those without `end` last until the suite is over. */
export const FAILURES: readonly Failure[] = [
  {
    name: "clients send garbage, too much, or a wrong token",
    shownBy: [
      "Overview / Is any being rejected? / rejected in 5 minutes",
      "Write path / Profiles not stored / {{outcome}}: {{reason}}",
      "Write path / Pushes rejected for their token / {{reason}}",
      "Tenants / Rejected profiles / {{tenant}}: {{reason}}",
      "Tenants / Throttled data / {{tenant}}: {{reason}}",
    ],
    repeat: ({ pushUrl }) =>
      Promise.all([
        push(pushUrl, { tenant: "shop", profile: Buffer.from("garbage") }),
        push(pushUrl, { tenant: "shop", token: "wrong" }),
        ...Array.from({ length: 10 }, () => push(pushUrl, { tenant: "greedy" })),
      ]),
  },
  {
    name: "a single worker thread crashes",
    shownBy: ["Overview / Lost threads / {{role}}: {{reason}}"],
    start({ dir, pushUrl }) {
      writeFileSync(join(dir, "ingest-red-crash"), "");
      return push(pushUrl, { tenant: "red-crash" });
    },
  },
  {
    name: "the receiver of recorded samples is down",
    shownBy: ["Read path / Lag of rules / {{process}}"],
    normalUpTo: 20,
    start: ({ receiver }) => (receiver.status = 503),
  },
  {
    name: "the receiver rejects recorded samples",
    shownBy: ["Read path / Windows given up / {{reason}}"],
    start: ({ receiver }) => (receiver.status = 400),
    end: ({ receiver }) => (receiver.status = 204),
  },
  {
    name: "a segment disappears from the bucket",
    shownBy: [
      "Read path / Incomplete queries / incomplete",
      "Read path / Corrupt blocks / {{process}}",
      "Metastore and compaction / Quarantined blocks / quarantined",
    ],
    async start({ pushUrl, buckets: { cluster: s3 } }) {
      await push(pushUrl, { tenant: UNLUCKY_TENANT });
      for (const [key, { bytes }] of s3.objects)
        if (key.startsWith("segments/") && bytes.includes(UNLUCKY_TENANT)) s3.objects.delete(key);
    },
    repeat: ({ queryUrl }) => query(queryUrl, { tenant: UNLUCKY_TENANT, rangeMs: 600_000 }),
  },
  {
    name: "the only compaction worker dies",
    shownBy: [
      "Overview / Are all processes up? / unreachable",
      "Overview / Unreachable processes / {{process}}",
    ],
    start: ({ cluster }) => cluster.members("compaction-worker")[0]!.kill("SIGKILL"),
  },
  {
    name: "files become invalid",
    shownBy: [
      "Overview / Files that cannot be reloaded / tenant overrides",
      "Overview / Files that cannot be reloaded / {{file}}",
      "Overview / Files that cannot be reloaded / {{certificate}} certificate",
    ],
    start({ dir }) {
      for (const name of ["overrides", "tokens", "certificate"]) writeFileSync(join(dir, name), "{ invalid");
    },
    end({ dir }) {
      for (const name of ["overrides", "tokens"] as const) writeFileSync(join(dir, name), FILES[name]);
      copyFileSync(`${TEST_CERTIFICATE}.crt`, join(dir, "certificate"));
    },
  },
  {
    name: "a process gets another secret",
    shownBy: ["Overview / Rejected internal calls / {{process}}"],
    start: ({ dir }) => writeFileSync(join(dir, "secret-of-secured"), "fedcba9876543210".repeat(4)),
    // The readiness check calls the metastore.
    repeat: ({ secured }) => secured.waitUntilReady({ orLogs: /^/u }),
    end: ({ dir }) => writeFileSync(join(dir, "secret-of-secured"), FILES.secret),
  },
  {
    name: "the bucket rejects requests",
    shownBy: [
      "Overview / Do queries fail? / failed in 5 minutes",
      "Overview / Bucket failures / {{operation}}",
      "Tenants / Unsuccessful queries / {{tenant}}: {{status}}",
    ],
    // Uploads of segments still work, so that queries keep needing data that is not cached.
    start({ buckets }) {
      buckets.cluster.plan = ({ operation, key }) =>
        operation === "get" && key.startsWith("segments/") ? "slow-down" : undefined;
    },
    end: ({ buckets }) => (buckets.cluster.plan = HEALTHY_BUCKET),
  },
  {
    name: "a slow bucket meets a burst of pushes and queries",
    shownBy: [
      "Write path / Pushes rejected by writers / rejected",
      "Read path / Reads rejected by backends / rejected",
    ],
    start: ({ buckets }) => (buckets.cluster.plan = () => ({ delayMs: 1_500 })),
    repeat: ({ pushUrl, queryUrl }) =>
      Promise.all([
        flood({ urls: [pushUrl], durationMs: 500, agentCount: 100 }),
        ...Array.from({ length: 60 }, (_, index) => query(queryUrl, { tenant: index % 2 ? "shop" : "ads" })),
      ]),
    end: ({ buckets }) => (buckets.cluster.plan = HEALTHY_BUCKET),
  },
  {
    name: "a follower loses its log",
    shownBy: ["Metastore and compaction / Alarms / {{process}}: {{kind}}"],
    async start(site) {
      const { cluster, dir } = site;
      const index = await followerIndex(site);
      const folder = join(dir, `metastore-${index}`, "metastore", "raft");
      // The files that the running node has open stay usable until it is killed.
      rmSync(join(folder, "log"), { recursive: true });
      await cluster.replace("metastore", index, "SIGKILL");
    },
  },
  {
    name: "the corrupt follower falls behind",
    shownBy: ["Metastore and compaction / Replication lag / {{peer}}"],
    normalUpTo: 50,
  },
];

/** This failure comes after all other checks, because it stops the metastore for good. */
export const LOST_MAJORITY: Failure = {
  name: "the metastore loses its majority",
  shownBy: ["Write path / Dead letters / {{status}}"],
  start: async (site) => site.cluster.members("metastore")[await followerIndex(site)]!.kill("SIGKILL"),
};

async function followerIndex({ cluster }: Site): Promise<number> {
  const states = cluster
    .members("metastore")
    .map((node) => metricOf(node, 'pyroscope_metastore_raft_state{state="Follower"}'));
  return (await Promise.all(states)).indexOf(1);
}
