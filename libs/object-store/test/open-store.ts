import { loadSettings, sharedSchemas, type StorageSettings } from "@hearth/config";
import { invariant } from "@hearth/errors";
import { systemClock, systemRandom, type Clock } from "@hearth/runtime";

import { openObjectStore, StorageError, type ObjectStore } from "../src/index.ts";

export const { signal } = new AbortController();

export function settingsOf(flags: readonly string[]): StorageSettings {
  const input = { argv: flags, env: {}, readFile: () => "", versionText: "" };
  const outcome = loadSettings({ storage: sharedSchemas.storage }, input);
  invariant(outcome.type === "run", "the flags must not ask for help");
  return outcome.settings.storage;
}

/** Opens the object store that a server would use if it were started with these flags. */
export function openStore(
  flags: readonly string[],
  clock: Clock = systemClock,
): Promise<ObjectStore & AsyncDisposable> {
  return openObjectStore(settingsOf(flags), { clock, random: systemRandom }, signal);
}

/**
 * Waits for `operation` to fail with a `StorageError`, and returns the message that an operator
 * would see.
 */
export async function reportOf(operation: Promise<unknown>): Promise<string> {
  const error = await operation.then(
    () => "success",
    (failure: unknown) => failure,
  );
  invariant(error instanceof StorageError, `expected a StorageError, not ${String(error)}`);
  return error.report;
}
