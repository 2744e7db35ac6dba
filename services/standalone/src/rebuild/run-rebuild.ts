import { access } from "node:fs/promises";
import { createClient, type Transport } from "@connectrpc/connect";
import { GroupTransport, metastoreClients } from "@hearth/clients";
import type { AllSettings } from "@hearth/config";
import { FailedPreconditionError, UnavailableError } from "@hearth/errors";
import {
  defaultRebuildSettings,
  exitCodeOf,
  hasPeers,
  OUTAGE_RETRIES,
  progressLine,
  rebuildIndex,
  summaryText,
  type RebuildObserver,
} from "@hearth/metastore";
import { bucketLocation } from "@hearth/object-store";
import { retry, systemClock } from "@hearth/runtime";
import { CompactionAdminService } from "@hearth/proto/hearth/metastore/v1";
import type { ReadinessCheck } from "@hearth/server";
import { createLogger, type LogSink } from "@hearth/telemetry";
import { startMetastore } from "../parts/start-storage-parts.ts";
import { ProcessContext } from "../process-context.ts";
import type { HearthSettings } from "../settings.ts";
import type { rebuildSchemas } from "./rebuild-settings.ts";

export interface Terminal {
  readonly stdout: LogSink;
  readonly stderr: LogSink;
}

/**
 * Runs the `rebuild-index` command. It opens the configured bucket and metastore, registers every
 * block in the bucket, and closes both again.
 *
 * @returns the exit code.
 * @throws {FailedPreconditionError} if the bucket does not exist or the metastore cannot be used.
 */
export async function runRebuild(
  settings: AllSettings<typeof rebuildSchemas>,
  terminal: Terminal,
  signal: AbortSignal,
): Promise<0 | 1> {
  const logger = createLogger(settings.logging, { clock: systemClock, sink: terminal.stderr });
  const failed = new AbortController();
  const fail = (problem: string): void => failed.abort(new UnavailableError(problem));
  const context = new ProcessContext(withoutPeerPort(settings), logger, fail);
  await using _ = context.resources;
  if (settings.storage.backend === "filesystem") await expectBucket(bucketLocation(settings.storage));
  const objectStore = await context.openObjectStore();
  const stop = AbortSignal.any([signal, failed.signal]);
  const transport = await connectToOwner(context, { terminal, onFatal: fail }, stop);
  const { index } = metastoreClients(transport);
  const restored = { ...index, ...createClient(CompactionAdminService, transport) };
  const summary = await rebuildIndex(
    {
      objectStore,
      index: { addBlocks: (request, signal) => index.addBlocks(request, { signal }) },
      ...(settings.rebuild.afterRestore && { restored }),
      clock: context.clock,
      random: context.random,
      observer: observerOn(terminal),
    },
    defaultRebuildSettings,
    stop,
  );
  failed.signal.throwIfAborted();
  terminal.stdout.write(summaryText(summary));
  return exitCodeOf(summary);
}

/**
 * Throws if the bucket directory does not exist. Without this check, a mistyped directory would be
 * created and treated as an empty bucket.
 */
async function expectBucket(path: string): Promise<void> {
  try {
    await access(path);
  } catch (error) {
    throw new FailedPreconditionError(
      `bucket does not exist; check -storage.filesystem.dir and -storage.prefix: storage_dir=${path}`,
      { cause: error },
    );
  }
}

/**
 * How long we give the bucket's previous owner to notice the change of ownership. Until that
 * metastore notices, it keeps accepting new blocks. The rebuild would miss those blocks if it
 * listed the bucket too early.
 */
const OWNER_CHANGE_MS = 5_000;

/**
 * Connects to the metastore whose index is being rebuilt, makes it the owner of the bucket, and
 * returns the transport.
 */
async function connectToOwner(
  context: ProcessContext,
  { terminal, onFatal }: { readonly terminal: Terminal; readonly onFatal: (problem: string) => void },
  signal: AbortSignal,
): Promise<Transport> {
  const { addresses } = context.settings;
  const isRemote = addresses.metastore !== "";
  const checks = isRemote ? [] : await startOwnMetastore(context, onFatal);
  const transport = isRemote
    ? new GroupTransport(await context.openPool(addresses.metastore), context)
    : context.inProcess();
  const { index } = metastoreClients(transport);
  const takeOver = () => index.takeOverBucket({}, { signal });
  // A remote metastore may be in the middle of an election, so we retry. A local metastore should
  // already be the leader, so we report its errors immediately.
  const { wasForeign } = isRemote ? await retry(takeOver, OUTAGE_RETRIES, context, signal) : await takeOver();
  for (const { check } of checks) {
    const problem = await check(signal);
    if (problem !== undefined)
      throw new FailedPreconditionError(typeof problem === "string" ? problem : problem.reason);
  }
  if (wasForeign) {
    terminal.stdout.write(
      "This metastore now owns the bucket. If the previous owner is still running, it stops using the bucket within seconds.\n",
    );
    await context.clock.sleep(OWNER_CHANGE_MS, signal);
  }
  return transport;
}

/** Starts a metastore in this process, using the configured data directories. */
async function startOwnMetastore(
  context: ProcessContext,
  onFatal: (problem: string) => void,
): Promise<readonly ReadinessCheck[]> {
  if (hasPeers(context.settings.metastore)) {
    throw new FailedPreconditionError(
      "the metastore has peers: start its nodes, and pass their address as -metastore.address",
    );
  }
  // Disable retention and tiering, so that no data expires or is downsampled during the rebuild.
  const limits = { retentionMsOf: () => 0, tierAgesMsOf: () => ({}) };
  const { checks } = await startMetastore(context, { takesOverBucket: true, ...limits }, onFatal);
  return checks;
}

/**
 * Returns a copy of the settings without a Raft bind address. This stops a single-node metastore
 * from listening for peers, so that no other node can reach it during the rebuild.
 */
function withoutPeerPort(settings: HearthSettings): HearthSettings {
  return { ...settings, metastore: { ...settings.metastore, bindAddress: "" } };
}

function observerOn({ stdout, stderr }: Terminal): RebuildObserver {
  return {
    onRefusal: ({ key, kind, reason }) => void stderr.write(`not registered: ${key}: ${kind}: ${reason}\n`),
    onDoubt: (key) => void stderr.write(`doubtful: ${key}\n`),
    onProgress: (counts, elapsedMs) => void stdout.write(`${progressLine(counts, elapsedMs)}\n`),
  };
}
