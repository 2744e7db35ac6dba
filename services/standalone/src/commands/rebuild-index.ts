import { access } from "node:fs/promises";
import { createClient, type Transport } from "@connectrpc/connect";
import { DomainError, FailedPreconditionError, UnavailableError, operatorMessage } from "@hearth/errors";
import {
  defaultRebuildSettings,
  expectReadableBucket,
  expectReadableFiles,
  hasPeers,
  isRebuilt,
  OUTAGE_RETRIES,
  progressLine,
  rebuildClients,
  rebuildIndex,
  summaryText,
  type RebuildObserver,
} from "@hearth/metastore";
import { bucketLocation } from "@hearth/object-store";
import { GroupTransport, metastoreClients } from "@hearth/rpc/clients";
import { retry, systemClock, TaskGroup } from "@hearth/runtime";
import { CompactionAdminService } from "@hearth/proto/hearth/metastore/v1";
import type { ReadinessCheck } from "@hearth/server";
import type { RunningServer } from "@hearth/server/maintenance";
import { createLogger, type LogSink } from "@hearth/telemetry";
import { startMetastore } from "../parts/start-storage-parts.ts";
import { ProcessContext } from "../process-context.ts";
import type { HearthSettings } from "../settings.ts";

export interface RebuildRequest {
  readonly settings: HearthSettings;
  /** The address of the metastore. If it is empty, we use `server`, or else start a metastore. */
  readonly address: string;
  readonly server: RunningServer | undefined;
  /** Whether to remove blocks from the index whose objects are missing. */
  readonly removesMissing: boolean;
}

export interface Terminal {
  readonly stdout: LogSink;
  readonly stderr: LogSink;
}

/**
 * Runs the `rebuild-index` command. It opens the configured bucket and metastore, registers every
 * block in the bucket, and closes both again.
 *
 * @returns the summary as JSON.
 * @throws {FailedPreconditionError} if the bucket does not exist, the metastore cannot be used, or
 *   either has data that this build cannot read.
 */
export async function runRebuild(
  { settings, address, server, removesMissing }: RebuildRequest,
  terminal: Terminal,
  signal: AbortSignal,
): Promise<{ readonly isComplete: boolean; readonly counts: object }> {
  const logger = createLogger(settings.logging, { clock: systemClock, sink: terminal.stderr });
  const failed = new AbortController();
  const fail = (problem: string): void => failed.abort(new UnavailableError(problem));
  const context = new ProcessContext(withoutPorts(settings, address), logger, fail);
  await using _ = context.resources;
  await context.openAuth();
  if (settings.storage.backend === "filesystem") await expectBucket(bucketLocation(settings.storage));
  if (address === "" && !server) await expectReadableFiles(settings.metastore.raftDir);
  const objectStore = await context.openObjectStore();
  terminal.stdout.write("Checking that this build can read all blocks.\n");
  // The rebuild would notice too, but only after it has taken the bucket from its owner.
  await expectReadableBucket({ ...context.shared, objectStore }, signal);
  signal.throwIfAborted();
  const stop = AbortSignal.any([signal, failed.signal]);
  const transport = await connectToOwner(context, { server, address, terminal, onFatal: fail }, stop);
  await using _pause = await pauseCompaction(context, transport, stop);
  const summary = await rebuildIndex(
    {
      objectStore,
      ...rebuildClients(transport),
      clock: context.clock,
      random: context.random,
      observer: observerOn(terminal),
    },
    { ...defaultRebuildSettings, removesMissing },
    stop,
  );
  failed.signal.throwIfAborted();
  terminal.stdout.write(summaryText(summary));
  const counts = { ...summary.counts, refused: Object.fromEntries(summary.counts.refused) };
  return { isComplete: isRebuilt(summary), counts };
}

/** How long one request pauses compaction. We repeat the request long before the pause ends. */
const PAUSE_MS = 30_000;
const PAUSE_AGAIN_MS = 3_000;

/**
 * Pauses compaction until the result is disposed of. Otherwise, jobs would replace blocks after we
 * have listed them, and we could register rows that the index already has.
 */
async function pauseCompaction(
  context: ProcessContext,
  transport: Transport,
  signal: AbortSignal,
): Promise<AsyncDisposable> {
  const admin = createClient(CompactionAdminService, transport);
  const pause = (stop: AbortSignal) => admin.pauseCompaction({ durationMs: PAUSE_MS }, { signal: stop });
  await retry(() => pause(signal), OUTAGE_RETRIES, context, signal);
  const repeating = new TaskGroup(() => undefined);
  repeating.spawn("pause", async (stop) => {
    for (;;) {
      await context.clock.sleep(PAUSE_AGAIN_MS, stop);
      // If the metastore is unavailable, compaction is too, and the rebuild reports it.
      await pause(stop).catch(() => undefined);
    }
  });
  return {
    async [Symbol.asyncDispose]() {
      await repeating.stop();
      await admin.pauseCompaction({ durationMs: 0 }, { timeoutMs: PAUSE_AGAIN_MS }).catch(() => undefined);
    },
  };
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
 * How long we give the bucket's previous owner to notice the change of ownership. It did not answer
 * the roll call, but it may have been frozen. Until it notices, it keeps accepting new blocks,
 * which the rebuild would miss if it listed the bucket too early.
 */
const OWNER_CHANGE_MS = 5_000;

/** Says where the metastore is: at `address`, behind `server`, or else in this process. */
interface Destination {
  readonly address: string;
  readonly server: RunningServer | undefined;
  readonly terminal: Terminal;
  readonly onFatal: (problem: string) => void;
}

/**
 * Connects to the metastore whose index is being rebuilt, makes it the owner of the bucket, and
 * returns the transport.
 */
async function connectToOwner(
  context: ProcessContext,
  { server, address, terminal, onFatal }: Destination,
  signal: AbortSignal,
): Promise<Transport> {
  const isRemote = address !== "" || server !== undefined;
  const checks = isRemote ? [] : await startOwnMetastore(context, onFatal);
  const nearby = () => (server ? context.resources.use(server.connect()) : context.inProcess());
  const transport = address === "" ? nearby() : new GroupTransport(await context.openPool(address), context);
  const { index } = metastoreClients(transport);
  const takeOver = () => index.takeOverBucket({}, { signal });
  let lastProblem = "";
  const takeOverAloud = () =>
    takeOver().catch((error: unknown) => {
      const problem =
        error instanceof DomainError && OUTAGE_RETRIES.isRetryable(error)
          ? operatorMessage(error)
          : lastProblem;
      if (problem !== lastProblem) terminal.stdout.write(`Waiting for the metastore: ${problem}\n`);
      lastProblem = problem;
      throw error;
    });
  // A remote metastore may be in the middle of an election, so we retry. A local metastore should
  // already be the leader, so we report its errors immediately.
  const { wasForeign } = isRemote
    ? await retry(takeOverAloud, OUTAGE_RETRIES, context, signal)
    : await takeOver();
  for (const { check } of checks) {
    const problem = await check(signal);
    if (problem !== undefined)
      throw new FailedPreconditionError(typeof problem === "string" ? problem : problem.reason);
  }
  if (wasForeign) {
    const which = isRemote ? "The metastore" : `The index in ${context.settings.metastore.raftDir}`;
    terminal.stdout.write(`${which} now owns the bucket, since no previous owner answered.\n`);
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
      "the metastore has peers: start its nodes, then run this command beside one of them or pass their address as -metastore.address",
    );
  }
  // Disable retention and tiering, so that no data expires or is downsampled during the rebuild.
  const limits = { retentionMsOf: () => 0, tierAgesMsOf: () => ({}), overriddenTenants: () => [] };
  const { checks } = await startMetastore(context, { takesOverBucket: true, ...limits }, onFatal);
  return checks;
}

/**
 * Returns a copy of the settings without a Raft bind address. This stops a single-node metastore
 * from listening for peers, so that no other node can reach it during the rebuild. Without ports,
 * we need no token file and no certificate, and the shared secret only to call `address`.
 */
function withoutPorts(settings: HearthSettings, address: string): HearthSettings {
  const auth = { ...settings.auth, file: "", secretFile: address === "" ? "" : settings.auth.secretFile };
  const httpTls = { ...settings.httpTls, certPath: "" };
  return { ...settings, auth, httpTls, metastore: { ...settings.metastore, bindAddress: "" } };
}

function observerOn({ stderr }: Terminal): RebuildObserver {
  return {
    onRefusal: ({ key, kind, reason }) => void stderr.write(`not registered: ${key}: ${kind}: ${reason}\n`),
    onDoubt: (key) => void stderr.write(`doubtful: ${key}\n`),
    onProgress: (counts, elapsedMs) => void stderr.write(`${progressLine(counts, elapsedMs)}\n`),
  };
}
