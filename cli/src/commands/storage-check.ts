import { sharedSchemas, sourceSettings, type StorageSettings } from "@hearth/config";
import { failureText } from "@hearth/errors";
import { accessSteps, bucketLocation, openObjectStore } from "@hearth/object-store";
import { systemClock, systemRandom, throwIfAborted, UlidFactory } from "@hearth/runtime";
import { EXIT } from "../command.ts";
import type { Terminal } from "../output/terminal.ts";
import { commandSchemas } from "../settings/command-settings.ts";
import { settingsCommand } from "../settings/settings-command.ts";

export const run = settingsCommand({
  description:
    "Writes, reads, lists and deletes one small object, and explains every step that fails. It is safe to run while servers use the bucket.",
  schemas: commandSchemas,
  relevant: [
    commandSchemas.maintenance.fields.serverPid,
    sourceSettings.fields.configFile,
    ...Object.values(sharedSchemas.storage.fields).filter(({ category }) => category === "basic"),
  ],
  examples: [
    "# The bucket of the server that runs on this machine",
    "storage check",
    "storage check -storage.backend=s3 -storage.s3.bucket-name=profiles",
  ],
  stopMessage: "stopped",
  run: ({ storage }, { terminal, stop }) => checkStorage(storage, terminal, stop),
});

/** Prints the result of each step, and returns the exit code. */
async function checkStorage(
  settings: StorageSettings,
  terminal: Terminal,
  signal: AbortSignal,
): Promise<number> {
  const out = terminal.lines;
  const deps = { clock: systemClock, random: systemRandom };
  out.write(`Checking ${bucketLocation(settings)}\n`);
  await using store = await openObjectStore(settings, deps, signal);
  const steps = [];
  for (const { name, run: runStep } of accessSteps(store, new UlidFactory(deps).next())) {
    const startMs = deps.clock.monotonicMs();
    const problem = await runStep(signal).then(() => undefined, failureText);
    throwIfAborted(signal);
    const elapsedMs = Math.round(deps.clock.monotonicMs() - startMs);
    steps.push({ name, elapsedMs, problem });
    out.write(
      `  ${name.padEnd(8)}${problem === undefined ? `ok      ${elapsedMs} ms` : `FAILED  ${problem}`}\n`,
    );
  }
  const isUsable = steps.every(({ problem }) => problem === undefined);
  terminal.result(
    { bucket: bucketLocation(settings), isUsable, steps },
    isUsable
      ? "Hearth can use this bucket."
      : "Hearth needs all four operations; see docs/operations/storage.md.",
  );
  return isUsable ? EXIT.success : EXIT.failure;
}
