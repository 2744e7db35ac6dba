import { outcomeText, recoverMetastore, recoveryExitCode, stepText } from "@hearth/metastore";
import { systemClock } from "@hearth/runtime";
import type { LogSink } from "@hearth/telemetry";
import type { RecoverSettings } from "./recover-settings.ts";

/**
 * Recovers the metastore from its configured data directories, and prints the outcome.
 *
 * @returns the exit code.
 * @throws {FailedPreconditionError} if the metastore cannot be recovered.
 * @throws {KvLockedError} if a server is using the directories.
 */
export async function runRecover(
  { metastore, recovery }: RecoverSettings,
  stdout: LogSink,
  signal: AbortSignal,
): Promise<0 | 2> {
  const deps = {
    clock: systemClock,
    onStep: (step: Parameters<typeof stepText>[0]): void => void stdout.write(stepText(step)),
  };
  const outcome = await recoverMetastore(deps, metastore, recovery.acceptDataLoss, signal);
  stdout.write(outcomeText(outcome));
  return recoveryExitCode(outcome);
}
