import { isDeepStrictEqual } from "node:util";
import { stringify } from "yaml";
import { type AllSettings, type Entry, type Schemas, buildCatalog } from "./catalog.ts";
import { mask } from "./kind.ts";

/**
 * Selects what to render: all current values (`current`), only the values that differ from their
 * defaults (`diff`), or the default values (`default`).
 */
export type RenderMode = "current" | "diff" | "default";

/**
 * Formats settings as a YAML configuration file. Loading the file reproduces the settings, with two
 * exceptions: secrets are masked, and flag-only settings are left out.
 */
export function renderSettings<S extends Schemas>(
  schemas: S,
  settings: AllSettings<S>,
  mode: RenderMode,
): string {
  const root: Record<string, unknown> = {};
  for (const entry of buildCatalog(schemas).entries) {
    const { kind, yaml, default: byDefault } = entry.setting;
    const value = mode === "default" ? byDefault : valueOf(settings, entry);
    const isIncluded = mode !== "diff" || !isDeepStrictEqual(value, byDefault);
    if (yaml !== undefined && isIncluded)
      setPath(root, yaml.split("."), withoutUrlSecrets(kind.toYaml(value)));
  }
  return stringify(root, { lineWidth: 0, aliasDuplicateObjects: false });
}

/** Lists the settings that differ from their defaults, by flag or YAML key. Secrets are masked. */
export function changedSettings<S extends Schemas>(
  schemas: S,
  settings: AllSettings<S>,
): { name: string; value: string }[] {
  return buildCatalog(schemas).entries.flatMap((entry) => {
    const { kind, flag, yaml, default: byDefault } = entry.setting;
    const value = valueOf(settings, entry);
    if (yaml === undefined || isDeepStrictEqual(value, byDefault)) return [];
    const masked = withoutUrlSecrets(kind.toYaml(value));
    return {
      name: flag ? `-${flag}` : yaml,
      value: typeof masked === "string" ? masked : JSON.stringify(masked),
    };
  });
}

function valueOf(settings: AllSettings<Schemas>, entry: Entry): unknown {
  return settings[entry.schema]?.[entry.field];
}

function setPath(root: Record<string, unknown>, keys: readonly string[], value: unknown): void {
  const [key = "", ...rest] = keys;
  if (rest.length === 0) root[key] = value;
  else setPath((root[key] ??= {}) as Record<string, unknown>, rest, value);
}

/**
 * Matches the credentials at the start of a URL, whose scheme may be missing. The password runs to
 * the last `@`, because people do not always escape `@` and `/` in it.
 */
const USER_AND_PASSWORD = /^((?:[a-z][\w+.-]*:\/\/)?[^\s:/]*:)(?!\/\/)(\S+)(?=@)/iu;
/** Matches a token that stands in the place of the user name. */
const TOKEN = /^([a-z][\w+.-]*:\/\/)([^\s:/]+)(?=@)/iu;
const SECRET_PARAMETER = /([?&][\w-]*(?:password|secret|token|key|sig|signature)=)([^&]+)/giu;
/** Splits a list of URLs, and keeps the separators. */
const BEFORE_URL = /(?<=\s)|(?<=,)(?=[a-z]+:\/\/)/iu;

/** Masks the passwords and tokens in the URLs of a setting's value, at any depth. */
export function withoutUrlSecrets(value: unknown): unknown {
  if (typeof value === "string") return value.split(BEFORE_URL).map(maskUrl).join("");
  if (Array.isArray(value)) return value.map(withoutUrlSecrets);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, withoutUrlSecrets(each)]));
}

function maskUrl(url: string): string {
  const masked = (_: string, before: string, secret: string): string => before + mask(secret);
  return url.replace(USER_AND_PASSWORD, masked).replace(TOKEN, masked).replaceAll(SECRET_PARAMETER, masked);
}
