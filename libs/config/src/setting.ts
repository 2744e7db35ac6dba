import { parse as parseYaml } from "yaml";
import type { ZodType } from "zod";
import {
  BadValue,
  boolKind,
  choiceKind,
  durationKind,
  floatKind,
  hostNamesKind,
  intKind,
  listKind,
  pathPrefixKind,
  secretKind,
  sizeKind,
  stringKind,
  structuredKind,
  type Kind,
} from "./kind.ts";

/** A setting: its type, default and bounds, its names, and its documentation. */
export interface Setting<T> {
  readonly kind: Kind<T>;
  readonly default: T;
  /** One or two sentences. */
  readonly doc: string;
  /** Name without the leading dash, such as `server.http-listen-port`. */
  readonly flag: string | undefined;
  /** Path in the configuration file, such as `server.http_listen_port`. */
  readonly yaml: string | undefined;
  /** Other accepted spellings, which are not documented. */
  readonly flagAliases: readonly string[];
  readonly yamlAliases: readonly string[];
  /** Whether `-help` lists the setting. `-help-all` lists all. */
  readonly isCommon: boolean;
}

/**
 * Names of a setting. `yaml` is derived from the flag by default; `false` excludes the setting from
 * the file.
 */
type SettingNames =
  | { readonly flag: string; readonly yaml?: string | false }
  | { readonly flag?: undefined; readonly yaml: string };

type Options<T> = SettingNames & {
  readonly default: T;
  readonly doc: string;
  readonly flagAliases?: readonly string[];
  readonly yamlAliases?: readonly string[];
  readonly common?: boolean;
};

interface Bounds<N> {
  readonly min?: N;
  readonly max?: N;
}

/**
 * Creates settings of each kind. Durations are declared as text (`"30s"`) and have values in
 * milliseconds; sizes are in bytes.
 */
export const setting = {
  bool: (options: Options<boolean>): Setting<boolean> => make(boolKind, options),
  int: (options: Options<number> & Bounds<number>): Setting<number> => make(intKind(options), options),
  float: (options: Options<number> & Bounds<number>): Setting<number> => make(floatKind(options), options),
  sizeBytes: (options: Options<number> & Bounds<number>): Setting<number> => make(sizeKind(options), options),
  string: (options: Options<string>): Setting<string> => make(stringKind, options),
  pathPrefix: (options: Options<string>): Setting<string> => make(pathPrefixKind, options),
  secret: (options: Options<string>): Setting<string> => make(secretKind, options),
  /** The minimum is `0s` unless `min` is set. `0s` usually means "off". */
  durationMs: (options: Options<string> & Bounds<string>): Setting<number> => {
    const exact = durationKind({});
    // Timeouts end up in Node's timers, which fire immediately if the delay exceeds 24.8 days.
    const max = options.max ?? (options.flag?.endsWith("timeout") ? "24d" : undefined);
    const kind = durationKind({
      min: exact.parse(options.min ?? "0s"),
      ...(max === undefined ? {} : { max: exact.parse(max) }),
    });
    return make(kind, { ...options, default: exact.parse(options.default) });
  },
  choice: <const C extends string>(
    options: Options<NoInfer<C>> & {
      readonly oneOf: readonly C[];
      readonly advice?: Readonly<Record<string, string>>;
    },
  ): Setting<C> => make(choiceKind(options.oneOf, options.advice), options),
  /** Several values, separated by commas. */
  list: <const C extends string = string>(
    options: Options<readonly NoInfer<C>[]> & { readonly oneOf?: readonly C[] },
  ): Setting<readonly C[]> => make(listKind(options.oneOf), options),
  hostNames: (options: Options<readonly string[]>): Setting<readonly string[]> =>
    make(hostNamesKind, options),
  /** A YAML structure, validated by a zod schema. If it has a flag, the value is YAML or JSON. */
  structured: <T>(options: Options<NoInfer<T>> & { readonly schema: ZodType<T> }): Setting<T> =>
    make(structuredKind(options.schema, readYamlText), options),
};

function make<T>(kind: Kind<T>, options: Options<T>): Setting<T> {
  return {
    kind,
    default: options.default,
    doc: options.doc,
    flag: options.flag,
    yaml: options.yaml === false ? undefined : (options.yaml ?? options.flag?.replaceAll("-", "_")),
    flagAliases: options.flagAliases ?? [],
    yamlAliases: options.yamlAliases ?? [],
    isCommon: options.common ?? false,
  };
}

function readYamlText(text: string): unknown {
  try {
    return parseYaml(text);
  } catch (error) {
    throw new BadValue(`must be YAML: ${(error as Error).message.split("\n", 1)[0]}`);
  }
}

export type Fields = Readonly<Record<string, Setting<unknown>>>;

/** The types of a schema's values. */
export type Values<F extends Fields> = { readonly [K in keyof F]: F[K] extends Setting<infer T> ? T : never };

/** The settings of one package. */
export interface SettingsSchema<F extends Fields = Fields> {
  /** Heading in the reference. */
  readonly title: string;
  readonly fields: F;
  /** Returns problems with combinations of values that are valid individually. */
  check(values: Values<F>): readonly string[];
}

/**
 * The settings type of a schema: `export type ServerSettings = SettingsOf<typeof serverSettings>`.
 */
export type SettingsOf<S> = S extends SettingsSchema<infer F> ? Values<F> : never;

/**
 * @param check - returns one message per invalid combination of values, each beginning with the
 * flag.
 */
export function defineSettings<F extends Fields>(
  title: string,
  fields: F,
  check: (values: Values<F>) => readonly string[] = () => [],
): SettingsSchema<F> {
  return { title, fields, check };
}

/**
 * Returns the default of every setting. Tests use it as in `{ ...defaultsOf(schema), port: 1 }`.
 */
export function defaultsOf<F extends Fields>(schema: SettingsSchema<F>): Values<F> {
  const values = Object.entries(schema.fields).map(([name, field]) => [name, field.default]);
  return Object.fromEntries(values) as Values<F>;
}

/**
 * Returns the environment variable of a setting, such as `HEARTH_SERVER_HTTP_LISTEN_PORT` for
 * `server.http-listen-port`, or `undefined` if the setting has no flag.
 */
export function environmentName(field: Setting<unknown>): string | undefined {
  return field.flag === undefined
    ? undefined
    : `HEARTH_${field.flag.replaceAll(/[^a-zA-Z0-9]/gu, "_").toUpperCase()}`;
}
