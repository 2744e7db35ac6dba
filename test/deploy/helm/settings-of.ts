import { loadSettings } from "@hearth/config";
import { parseAllDocuments } from "yaml";

import { schemas, type HearthSettings } from "../../../services/standalone/src/settings.ts";

interface Container {
  readonly args: readonly string[];
  readonly env: readonly { readonly name: string; readonly value?: string }[];
}

export interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly data?: Readonly<Record<string, string>>;
  readonly spec?: { readonly template?: { readonly spec: { readonly containers: readonly Container[] } } };
}

export function parseManifests(text: string): Manifest[] {
  return parseAllDocuments(text).map((document) => document.toJS() as Manifest);
}

/** Returns the settings that the first pod of each workload would start with. */
export function settingsOfWorkloads(manifests: readonly Manifest[]): HearthSettings[] {
  const configFile = manifests.find(({ data }) => data?.["config.yaml"])?.data?.["config.yaml"];
  return manifests.flatMap(({ kind, metadata, spec }) => {
    const container = spec?.template?.spec.containers[0];
    // The only DaemonSet is the eBPF profiler, which is not Hearth.
    if (container === undefined || kind === "DaemonSet") return [];
    const argv = container.args.map((flag) => flag.replace("$(POD_NAME)", `${metadata.name}-0`));
    return settingsOf(
      argv,
      Object.fromEntries(container.env.map(({ name, value }) => [name, value])),
      configFile,
    );
  });
}

/**
 * Parses flags, environment variables and a configuration file as the server would.
 *
 * @throws {SettingsError} if the server would refuse to start.
 */
export function settingsOf(
  argv: readonly string[],
  env: Record<string, string | undefined>,
  configFile = "",
): HearthSettings {
  const outcome = loadSettings(schemas, {
    argv,
    env,
    readFile: () => configFile,
    versionText: "",
  });
  if (outcome.type === "print") throw new Error("these flags do not start the server");
  return outcome.settings;
}
