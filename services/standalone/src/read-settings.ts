import { readFileSync } from "node:fs";
import { loadSettings, modulesText, type LoadInput, type LoadOutcome, type Schemas } from "@hearth/config";
import { version } from "./version.ts";

/**
 * Reads a command's settings from its flags, the environment and the configuration file.
 *
 * @param from - the arguments and environment. `argv` must omit the program and script names.
 * @throws {SettingsError} if the settings are invalid.
 */
export function readSettings<S extends Schemas>(
  schemas: S,
  from: Pick<LoadInput, "argv" | "env"> & Partial<Pick<LoadInput, "readFile">>,
): LoadOutcome<S> {
  return loadSettings(schemas, {
    readFile: (path) => readFileSync(path, "utf8"),
    ...from,
    versionText: `hearth, version ${version}\n`,
    modulesText: modulesText(),
  });
}
