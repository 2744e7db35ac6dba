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
  from: Pick<LoadInput, "argv" | "env">,
): LoadOutcome<S> {
  return loadSettings(schemas, {
    ...from,
    readFile: (path) => readFileSync(path, "utf8"),
    versionText: `hearth, version ${version}\n`,
    modulesText: modulesText(),
  });
}
