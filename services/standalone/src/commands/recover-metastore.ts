import {
  outcomeText,
  recoverMetastore,
  stepText,
  type MetastoreSettings,
  type RecoveryStep,
} from "@hearth/metastore";
import { systemClock } from "@hearth/runtime";
import type { LogSink } from "@hearth/telemetry";

/**
 * Recovers a stopped metastore node from its data directories, and prints the outcome.
 *
 * @returns "recovered", or what a dry run has found.
 * @throws {FailedPreconditionError} if the metastore cannot be recovered.
 * @throws {KvLockedError} if a server is using the directories.
 */
export async function runRecover(
  { metastore, acceptDataLoss }: { readonly metastore: MetastoreSettings; readonly acceptDataLoss: boolean },
  stdout: LogSink,
  signal: AbortSignal,
): Promise<"planned" | "unfinished" | "recovered"> {
  const deps = { clock: systemClock, onStep: (step: RecoveryStep) => void stdout.write(stepText(step)) };
  const outcome = await recoverMetastore(deps, metastore, acceptDataLoss, signal);
  stdout.write(outcomeText(outcome));
  return outcome.type;
}
