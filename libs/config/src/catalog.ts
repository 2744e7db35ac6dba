import { invariant } from "@hearth/errors";
import { environmentName, type Setting, type SettingsOf, type SettingsSchema } from "./setting.ts";

/**
 * All settings schemas that a process uses, keyed by name. For example: `{ server: serverSettings,
 * … }`.
 */
export type Schemas = Readonly<Record<string, SettingsSchema>>;

/** The loaded setting values, grouped under the same names as their schemas. */
export type AllSettings<S extends Schemas> = { readonly [K in keyof S]: SettingsOf<S[K]> };

/** A setting, together with its field name and the name of the schema that declares it. */
export interface Entry {
  readonly schema: string;
  readonly field: string;
  readonly setting: Setting<unknown>;
}

/** All settings of a process, indexed by flag, by environment variable and by YAML path. */
export interface Catalog {
  readonly entries: readonly Entry[];
  readonly byFlag: ReadonlyMap<string, Entry>;
  readonly byEnvironment: ReadonlyMap<string, Entry>;
  readonly byYamlPath: ReadonlyMap<string, Entry>;
  /** Paths that contain settings but are not settings themselves, such as `server`. */
  readonly yamlSections: ReadonlySet<string>;
}

/**
 * Collects the settings from all schemas and indexes them by name.
 *
 * @throws {InvariantError} if two settings share a name.
 */
export function buildCatalog(schemas: Schemas): Catalog {
  const entries = Object.entries(schemas).flatMap(([schema, { fields }]) =>
    Object.entries(fields).map(([field, setting]): Entry => ({ schema, field, setting })),
  );
  const byYamlPath = indexBy(entries, ({ setting }) => [setting.yaml, ...setting.yamlAliases]);
  return {
    entries,
    byFlag: indexBy(entries, ({ setting }) => [setting.flag, ...setting.flagAliases]),
    byEnvironment: indexBy(entries, ({ setting }) => [environmentName(setting)]),
    byYamlPath,
    yamlSections: new Set([...byYamlPath.keys()].flatMap(sectionsAbove)),
  };
}

function indexBy(
  entries: readonly Entry[],
  namesOf: (entry: Entry) => readonly (string | undefined)[],
): Map<string, Entry> {
  const index = new Map<string, Entry>();
  for (const entry of entries) {
    for (const name of namesOf(entry)) {
      if (name === undefined) continue;
      invariant(!index.has(name), `two settings have the same name: ${name}`);
      index.set(name, entry);
    }
  }
  return index;
}

/**
 * Returns the ancestors of a YAML path. For example, the ancestors of `a.b.c` are `a` and `a.b`.
 */
function sectionsAbove(path: string): string[] {
  const keys = path.split(".");
  return keys.slice(1).map((_, index) => keys.slice(0, index + 1).join("."));
}
