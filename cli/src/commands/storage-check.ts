import {
  commandLine,
  sharedSchemas,
  sourceSettings,
  type Setting,
  type StorageSettings,
} from "@hearth/config";
import { failureText } from "@hearth/errors";
import { accessSteps, bucketLocation, openObjectStore } from "@hearth/object-store";
import { systemClock, systemRandom, throwIfAborted, UlidFactory } from "@hearth/runtime";
import type { LogSink } from "@hearth/telemetry";
import type { Command } from "../command.ts";
import { commandSchemas } from "../settings/command-settings.ts";
import { helpOf, settingsCommand } from "../settings/settings-command.ts";

const INTRODUCTION = `Usage of storage check:
Writes, reads, lists and deletes one small object, and explains every step that fails. It is safe to run while
servers use the bucket.

  ${commandLine("storage check")}
      checks the bucket of the server that runs on this machine
  ${commandLine("storage check", "-storage.backend=s3", "-storage.s3.bucket-name=profiles")}

Exit codes: 0 all steps passed, 1 some failed, 2 invalid settings.

The command accepts all flags of the server. The relevant ones are:
`;

/** Verifies that objects in the bucket can be written, read, listed and deleted. */
export const run: Command = settingsCommand({
  schemas: commandSchemas,
  helpText,
  stopMessage: "stopped",
  run: ({ storage }, { host, stop }) => checkStorage(storage, host.stdout, stop),
});

function helpText(): string {
  const shown: readonly Setting<unknown>[] = [
    commandSchemas.maintenance.fields.serverPid,
    sourceSettings.fields.configFile,
    ...Object.values(sharedSchemas.storage.fields),
  ];
  return `${INTRODUCTION}${shown.map(helpOf).join("")}`;
}

/** Prints the result of each step, and returns the exit code. */
async function checkStorage(settings: StorageSettings, out: LogSink, signal: AbortSignal): Promise<0 | 1> {
  const deps = { clock: systemClock, random: systemRandom };
  out.write(`Checking ${bucketLocation(settings)}\n`);
  await using store = await openObjectStore(settings, deps, signal);
  let hasFailed = false;
  for (const { name, run } of accessSteps(store, new UlidFactory(deps).next())) {
    const startMs = deps.clock.monotonicMs();
    try {
      await run(signal);
      out.write(`  ${name.padEnd(8)}ok      ${Math.round(deps.clock.monotonicMs() - startMs)} ms\n`);
    } catch (error) {
      throwIfAborted(signal);
      hasFailed = true;
      out.write(`  ${name.padEnd(8)}FAILED  ${failureText(error)}\n`);
    }
  }
  out.write(
    hasFailed
      ? "Hearth needs all four operations; see docs/operate-storage.md.\n"
      : "Hearth can use this bucket.\n",
  );
  return hasFailed ? 1 : 0;
}
