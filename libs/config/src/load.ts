import { isDeepStrictEqual } from "node:util";
import { closest, InvalidArgumentError } from "@hearth/errors";
import { isClientVariable } from "./command-line.ts";
import { buildCatalog, type AllSettings, type Catalog, type Entry, type Schemas } from "./catalog.ts";
import { isOff, classifyFlag, classifyYamlPath, type CompatVerdict } from "./compat-flags.ts";
import {
  expandVariables,
  isServiceLink,
  referenceInFile,
  referenceInValue,
  unsetVariables,
} from "./environment.ts";
import { fileProblem } from "./files.ts";
import { parseFlags, type FlagShape, type GivenFlag } from "./flags.ts";
import { helpText, modulesText } from "./help.ts";
import { BadValue } from "./kind.ts";
import { defineSettings, environmentName, setting } from "./setting.ts";
import { YamlFile, type UnknownKey } from "./yaml-settings.ts";

/**
 * Thrown when the settings are invalid and the process must not start. The message lists every
 * problem on its own line.
 */
export class SettingsError extends InvalidArgumentError {
  readonly problems: readonly string[];

  constructor(problems: readonly string[]) {
    super(`invalid settings:\n${problems.map((problem) => `  ${problem}`).join("\n")}`);
    this.problems = problems;
  }
}

export interface LoadInput {
  /** The arguments after the program's name. */
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Reads the configuration file as text. */
  readonly readFile: (path: string) => string;
  /** Output of `-version`. */
  readonly versionText: string;
}

export type LoadOutcome<S extends Schemas> =
  | {
      readonly type: "run";
      readonly settings: AllSettings<S>;
      /** The flags of all settings that were given in some way, even with their default values. */
      readonly givenFlags: ReadonlySet<string>;
      readonly warnings: readonly string[];
    }
  /**
   * Returned for `-help` and similar flags. The caller should print the text and exit with code 0.
   */
  | { readonly type: "print"; readonly text: string };

/**
 * The settings that control how the configuration file is loaded. They cannot be set in the file
 * itself.
 */
export const sourceSettings = defineSettings("Configuration file", {
  configFile: setting.string({
    flag: "config.file",
    yaml: false,
    default: "",
    category: "basic",
    doc: "YAML file with settings.",
  }),
  expandEnv: setting.bool({
    flag: "config.expand-env",
    yaml: false,
    default: false,
    category: "basic",
    doc: "Replace ${NAME} and ${NAME:-default} in the file of -config.file with environment variables. A setting whose value still contains a variable is rejected.",
  }),
});

/**
 * Loads the settings of a process. In order of decreasing precedence, values come from flags,
 * `HEARTH_…` environment variables, the YAML file and the defaults.
 *
 * Pyroscope settings that do not apply to Hearth are accepted with a warning, so that existing
 * command lines, Helm charts and configuration files keep working. Any other unknown setting is an
 * error.
 *
 * @throws {SettingsError} if the settings are invalid. The error lists all problems.
 */
export function loadSettings<S extends Schemas>(schemas: S, input: LoadInput): LoadOutcome<S> {
  const loader = new Loader({ source: sourceSettings, ...schemas });
  const text = loader.readFlags(input);
  if (text !== undefined) return { type: "print", text };
  loader.readEnvironment(input.env);
  loader.readFile(input);
  loader.checkRetentionVariables(input.env);
  const settings = loader.finish() as AllSettings<S>;
  return { type: "run", settings, givenFlags: loader.givenFlags(), warnings: loader.warnings() };
}

/**
 * The precedence of each source of settings. The higher rank wins, regardless of which source is
 * read first.
 */
const RANK = { default: 0, file: 1, environment: 2, flag: 3 } as const;

interface Source {
  /** The flag, variable or YAML path under which a value was given. */
  readonly where: string;
  readonly rank: number;
}

class Loader {
  readonly #schemas: Schemas;
  readonly #catalog: Catalog;
  readonly #values = new Map<Entry, Source & { readonly value: unknown }>();
  readonly #problems: string[] = [];
  /** The names of the ignored settings, grouped by the reason for ignoring them. */
  readonly #ignored = new Map<string, string[]>();
  /** The configuration file, before any variables are replaced. */
  #fileText = "";
  /**
   * A hint to show if the configuration file refers to variables that are not replaced or not set.
   * They are then the likely cause of any other errors.
   */
  #variableHint: string | undefined;

  constructor(schemas: Schemas) {
    this.#schemas = schemas;
    this.#catalog = buildCatalog(schemas);
    for (const entry of this.#catalog.entries)
      this.#assign(entry, entry.setting.default, { where: "", rank: RANK.default });
  }

  /**
   * Reads the settings from the command line. If a flag such as `-help` or `-version` is present,
   * returns the text to print instead.
   */
  readFlags(input: LoadInput): string | undefined {
    const { flags, problems } = parseFlags(input.argv, (name) => this.#shapeOf(name));
    const asked = new Set(flags.map((flag) => flag.name));
    if (asked.has("help-all") || asked.has("help") || asked.has("h"))
      return helpText(this.#catalog, asked.has("help-all") ? "all" : "basic");
    if (asked.has("version")) return input.versionText;
    if (asked.has("modules")) return modulesText();
    this.#problems.push(...problems);
    for (const flag of flags) this.#readFlag(flag);
    return undefined;
  }

  readEnvironment(env: Readonly<Record<string, string | undefined>>): void {
    for (const [name, text] of Object.entries(env)) {
      if (text === undefined) continue;
      if (name.startsWith("PYROSCOPE_")) this.#suggestOwnVariable(name);
      if (!name.startsWith("HEARTH_") || isClientVariable(name)) continue;
      const entry = this.#catalog.byEnvironment.get(name);
      if (entry !== undefined) this.#parse(entry, text, { where: name, rank: RANK.environment });
      else if (!isServiceLink(name, text)) this.#unknown(name, this.#catalog.byEnvironment.keys());
    }
  }

  readFile(input: LoadInput): void {
    const { configFile, expandEnv } = this.#valuesOf("source");
    if (typeof configFile !== "string" || configFile === "") return;
    const text = this.#readText(configFile, input.readFile);
    if (text === undefined) return;
    this.#fileText = text;
    this.#variableHint =
      expandEnv === true ? unsetHint(configFile, text, input.env) : unreplacedHint(configFile, text);
    const file = new YamlFile(configFile, expandEnv === true ? expandVariables(text, input.env) : text);
    const { root } = file;
    const assignments = root
      ? file.readSettings(root, this.#catalog, "", (path, value) =>
          this.#applyVerdict(path, classifyYamlPath(path, value)),
        )
      : [];
    this.#problems.push(...file.problems);
    for (const { entry, value, path } of assignments)
      this.#assign(entry, value, { where: path, rank: RANK.file });
  }

  /**
   * Rejects Pyroscope's variables for retention, because ignoring one would keep profiles forever.
   * If our setting is given, the variable is harmless, and may even be the source of its value.
   */
  checkRetentionVariables(env: LoadInput["env"]): void {
    const given = this.givenFlags();
    for (const [name, text = ""] of Object.entries(env)) {
      if (!/^(?:PYROSCOPE|HEARTH)_/u.test(name)) continue;
      if (!/RETENTION(?:$|_PERIOD$|_POLICY_MIN_)/u.test(name)) continue;
      const entry = this.#catalog.byFlag.get(name.includes("POLICY") ? "retention-size" : "retention-period");
      if (!entry?.setting.flag || given.has(entry.setting.flag)) continue;
      if (isOff(text) || this.#catalog.byEnvironment.has(name)) continue;
      this.#problems.push(
        `${name} is not supported: use ${environmentName(entry.setting)} (${entry.setting.yaml})`,
      );
    }
  }

  finish(): Readonly<Record<string, unknown>> {
    const settings = Object.entries(this.#schemas).map(([name]) => [name, this.#valuesOf(name)] as const);
    const variableProblems = this.#catalog.entries.flatMap((entry) => this.#variableProblem(entry) ?? []);
    this.#problems.push(...variableProblems);
    if (this.#problems.length === 0) {
      for (const [name, values] of settings)
        this.#problems.push(...(this.#schemas[name]?.check(values) ?? []));
    }
    if (this.#problems.length === 0) return Object.fromEntries(settings);
    const isExplained = variableProblems.length > 0;
    const hints = this.#variableHint === undefined || isExplained ? [] : [this.#variableHint];
    throw new SettingsError([...this.#problems, ...hints]);
  }

  givenFlags(): Set<string> {
    const given = [...this.#values].filter(([, { rank }]) => rank !== RANK.default);
    return new Set(given.flatMap(([entry]) => entry.setting.flag ?? []));
  }

  warnings(): string[] {
    const ignored = [...this.#ignored].map(
      ([reason, names]) => `settings without effect, ${reason}: ${names.join(", ")}`,
    );
    return this.#variableHint ? [...ignored, this.#variableHint] : ignored;
  }

  /**
   * Rejects a value that still refers to a variable. Its text would otherwise be used as a key, a
   * bucket or a directory, and fail with an error that hides the cause.
   */
  #variableProblem(entry: Entry): string | undefined {
    const { value, where, rank } = this.#values.get(entry)!;
    const reference = referenceInValue(entry.setting, value);
    if (reference === undefined) return undefined;
    const problem = `${where} contains ${reference.withoutDefault}, which was not replaced`;
    if (rank !== RANK.file) {
      // A generated password may happen to contain `${…}`, so we reject a secret only if its whole
      // value is a reference.
      if (entry.setting.kind.isSecret && value !== reference.text) return undefined;
      return `${problem}: -config.expand-env applies only to the file of -config.file; in Kubernetes, write $(NAME) and define NAME before it is used`;
    }
    if (this.#valuesOf("source")["expandEnv"] !== true) return `${problem}: set -config.expand-env`;
    // If the reference is not in the file, it came from an environment variable's value, and is
    // fine.
    return this.#fileText.includes(reference.text)
      ? `${problem}: -config.expand-env knows only \${NAME} and \${NAME:-default}`
      : undefined;
  }

  #shapeOf(name: string): FlagShape {
    if (["help", "help-all", "h", "version", "modules"].includes(name)) return "bool";
    const entry = this.#catalog.byFlag.get(name);
    if (entry === undefined) return "unknown";
    return entry.setting.kind.name === "bool" ? "bool" : "value";
  }

  #readFlag({ name, value }: GivenFlag): void {
    const entry = this.#catalog.byFlag.get(name);
    if (entry !== undefined) {
      const text = value ?? (entry.setting.kind.name === "bool" ? "true" : undefined);
      if (text === undefined) this.#problems.push(`-${name} needs a value`);
      else this.#parse(entry, text, { where: `-${name}`, rank: RANK.flag });
      return;
    }
    const verdict = this.#applyVerdict(`-${name}`, classifyFlag(name, value));
    if (verdict === "unknown")
      this.#unknown(
        `-${name}`,
        [...this.#catalog.byFlag.keys()].map((known) => `-${known}`),
      );
    else if (verdict !== "ignored") this.#problems.push(`-${name} ${verdict.problem}`);
  }

  /**
   * Decides how to treat a setting that Hearth does not declare, given the verdict of the Pyroscope
   * compatibility rules. Ignored settings are recorded so that we can warn about them later.
   */
  #applyVerdict(name: string, verdict: CompatVerdict | undefined): UnknownKey {
    if (verdict === undefined) return "unknown";
    if (verdict.type === "rejected") return { problem: `is not supported: ${verdict.reason}` };
    this.#ignore(name, verdict.reason);
    return "ignored";
  }

  /**
   * Warns that a `PYROSCOPE_*` environment variable is ignored, and suggests the `HEARTH_*`
   * equivalent. If there is no equivalent, we don't warn, because the SDKs also use the
   * `PYROSCOPE_` prefix for their own variables.
   */
  #suggestOwnVariable(name: string): void {
    const own = name.replace("PYROSCOPE_", "HEARTH_");
    if (this.#catalog.byEnvironment.has(own))
      this.#ignore(`${name} (use ${own})`, "because Hearth's variables start with HEARTH_");
  }

  #ignore(name: string, reason: string): void {
    this.#ignored.set(reason, [...(this.#ignored.get(reason) ?? []), name]);
  }

  #unknown(name: string, known: Iterable<string>): void {
    const similar = closest(name, known);
    this.#problems.push(
      `unknown setting ${name}${similar === undefined ? "" : ` (did you mean ${similar}?)`}`,
    );
  }

  #parse(entry: Entry, text: string, source: Source): void {
    try {
      this.#assign(entry, entry.setting.kind.parse(text), source);
    } catch (error) {
      if (!(error instanceof BadValue)) throw error;
      this.#problems.push(`${source.where} ${error.message}`);
    }
  }

  #assign(entry: Entry, value: unknown, source: Source): void {
    const { flagAliases, yamlAliases } = entry.setting;
    const before = this.#values.get(entry);
    // Pyroscope prints its configuration with both names of a setting, and leaves one of them
    // empty. The empty one must not erase the other.
    const isAlias = [...flagAliases.map((flag) => `-${flag}`), ...yamlAliases].includes(source.where);
    const isSecondName = before?.rank === source.rank && before.where !== source.where;
    if (value === "" && (isAlias || isSecondName)) return;
    if (isSecondName && before.value !== "" && !isDeepStrictEqual(before.value, value))
      this.#problems.push(`${before.where} and ${source.where} are the same setting, but differ: remove one`);
    if (before === undefined || source.rank >= before.rank) this.#values.set(entry, { value, ...source });
  }

  #readText(path: string, readFile: (path: string) => string): string | undefined {
    try {
      return readFile(path);
    } catch (error) {
      this.#problems.push(fileProblem("-config.file", path, error));
      return undefined;
    }
  }

  #valuesOf(schema: string): Readonly<Record<string, unknown>> {
    const entries = this.#catalog.entries.filter((entry) => entry.schema === schema);
    return Object.fromEntries(entries.map((entry) => [entry.field, this.#values.get(entry)?.value]));
  }
}

function unreplacedHint(file: string, text: string): string | undefined {
  const reference = referenceInFile(text);
  return (
    reference &&
    `${file} contains ${reference.withoutDefault}, which is not replaced; set -config.expand-env if it is an environment variable`
  );
}

function unsetHint(file: string, text: string, env: LoadInput["env"]): string | undefined {
  const names = unsetVariables(text, env);
  return names.length === 0
    ? undefined
    : `${file} refers to variables that are not set, so -config.expand-env left them empty: ${names.join(", ")}`;
}
