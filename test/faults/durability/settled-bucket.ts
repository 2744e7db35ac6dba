import { mkdirSync, readdirSync, writeFileSync, type Dirent } from "node:fs";
import { dirname, join } from "node:path";

import { metastoreClients } from "@hearth/rpc/clients";
import { readPackedBlocks, SEGMENT } from "@hearth/block";
import { blockObjectKey, parseObjectKey } from "@hearth/object-store";
import { undiciTransport } from "@hearth/rpc";
import { systemClock, systemRandom, UlidFactory } from "@hearth/runtime";

import { waitUntil } from "../../support/wait-until.ts";
import { TENANT } from "./client.ts";
import { ORPHAN_GRACE_MS } from "./quick-flags.ts";

/** Where to find the metastore and the bucket under test. */
export interface Stores {
  /** The metastore's HTTP address as `http://host:port`, used to fetch metrics. */
  readonly metastoreUrl: string;
  /** The metastore's RPC address as `host:port`. */
  readonly metastoreRpc: string;
  /** The directory that holds the bucket. */
  readonly bucket: string;
}

/**
 * How long to wait for background work to finish. This must be enough for compaction to run at
 * every level, for the orphan grace period to expire, and for obsolete objects to be removed after
 * their delay.
 */
const SETTLED_WITHIN_MS = 60_000 + 3 * ORPHAN_GRACE_MS;
const CHECK_AGAIN_MS = 500;
const CALL_TIMEOUT_MS = 15_000;
const MAX_RESPONSE_BYTES = 64 << 20;

/**
 * Patterns for the metastore metrics that count pending work. Background work is finished only when
 * all of these metrics are 0.
 */
const PENDING_WORK = [
  String.raw`metastore_compaction_scheduler_queue_jobs(?:\{.*\})?`,
  String.raw`metastore_compaction_global_queue_batches_current(?:\{.*\})?`,
  String.raw`metastore_index_tombstones\{.*type="stored".*\}`,
  "metastore_index_orphan_candidates",
] as const;

/**
 * Waits for background work to finish, and then compares the bucket with the index. Every
 * registered block must exist in the bucket, and every block in the bucket must be registered.
 *
 * @returns a description of each problem found.
 */
export async function checkSettled(stores: Stores): Promise<string[]> {
  const hasCaughtUp = async (): Promise<boolean> => {
    const metrics = await (await fetch(`${stores.metastoreUrl}/metrics`)).text();
    return /metastore_index_lag_seconds 0$/mu.test(metrics);
  };
  await waitUntil(hasCaughtUp, { timeoutMs: SETTLED_WITHIN_MS, what: () => "the index has caught up" });
  leaveOrphan(stores.bucket);
  const endMs = systemClock.monotonicMs() + SETTLED_WITHIN_MS;
  for (;;) {
    const problems = [...(await pendingWork(stores)), ...(await differences(stores))];
    if (problems.length === 0) return await quarantined(stores);
    if (systemClock.monotonicMs() > endMs) return problems;
    await systemClock.sleep(CHECK_AGAIN_MS);
  }
}

/**
 * Writes an unregistered segment to the bucket, because crashes do not reliably leave one for the
 * sweep. It is not a valid block, so a start of the metastore would take it for lost profiles.
 */
function leaveOrphan(bucket: string): void {
  const id = new UlidFactory({ clock: systemClock, random: systemRandom }).next();
  const path = join(bucket, blockObjectKey({ kind: SEGMENT, tenant: "", shard: 1, id }));
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, "uploaded data");
}

/** Returns the keys of the dead letters that the metastore has not processed yet. */
export function deadLettersIn(bucket: string): string[] {
  return keysIn(bucket).filter((key) => parseObjectKey(key)?.type === "deadLetter");
}

async function pendingWork(stores: Stores): Promise<string[]> {
  const letters = deadLettersIn(stores.bucket);
  const metrics = await metricsOf(stores);
  return [
    ...letters.map((key) => `dead letter is not registered: ${key}`),
    ...PENDING_WORK.flatMap((name) =>
      sumOf(metrics, name) === 0 ? [] : [`${name} is ${sumOf(metrics, name)}`],
    ),
  ];
}

async function quarantined(stores: Stores): Promise<string[]> {
  const count = sumOf(await metricsOf(stores), "metastore_compaction_quarantined_blocks");
  return count === 0 ? [] : [`${count} blocks are quarantined`];
}

async function differences(stores: Stores): Promise<string[]> {
  const registered = await registeredKeys(stores.metastoreRpc);
  const stored = new Set(keysIn(stores.bucket).filter((key) => isBlock(key)));
  return [
    ...[...registered].filter((key) => !stored.has(key)).map((key) => `block has no object: ${key}`),
    ...[...stored].filter((key) => !registered.has(key)).map((key) => `object is not registered: ${key}`),
  ];
}

async function registeredKeys(address: string): Promise<Set<string>> {
  await using transport = undiciTransport({
    origin: `http://${address}`,
    maxConnections: 1,
    connectTimeoutMs: CALL_TIMEOUT_MS,
    defaultTimeoutMs: CALL_TIMEOUT_MS,
    readMaxBytes: MAX_RESPONSE_BYTES,
  });
  const everything = {
    tenants: [TENANT],
    startTimeMs: 0n,
    endTimeMs: BigInt(Number.MAX_SAFE_INTEGER),
  };
  const { packedBlocks } = await metastoreClients(transport).metadataQuery.queryMetadata(everything);
  return new Set(Array.from(readPackedBlocks(packedBlocks), blockObjectKey));
}

function isBlock(key: string): boolean {
  const type = parseObjectKey(key)?.type;
  return type === "segment" || type === "block";
}

/**
 * Recursively lists the keys of all objects in a directory. It tolerates subdirectories being
 * created or removed during the scan.
 */
function keysIn(folder: string, prefix = ""): string[] {
  return entriesOf(folder).flatMap((entry) => {
    const key = `${prefix}${entry.name}`;
    return entry.isDirectory() ? keysIn(join(folder, entry.name), `${key}/`) : [key];
  });
}

function entriesOf(folder: string): Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}

async function metricsOf({ metastoreUrl }: Stores): Promise<string> {
  const response = await fetch(`${metastoreUrl}/metrics`);
  return await response.text();
}

/**
 * Finds the series that match `pattern` in a `/metrics` page, and returns the sum of their values.
 */
function sumOf(text: string, pattern: string): number {
  const series = new RegExp(`^pyroscope_${pattern} (\\S+)$`, "gmu");
  return [...text.matchAll(series)].reduce((sum, [, value]) => sum + Number(value), 0);
}
