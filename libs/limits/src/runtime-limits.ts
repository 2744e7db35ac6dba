import { isDeepStrictEqual } from "node:util";

import { defineSettings, fileProblem, setting, type SettingsOf } from "@hearth/config";
import type { Clock } from "@hearth/runtime";
import { gauge, type Gauge, type Logger, type MetricRegistry } from "@hearth/telemetry";

import type { TenantLimits } from "./limits-schema.ts";
import { mergeOverrides, OverridesError, parseOverrides, type Overrides } from "./overrides-file.ts";

/**
 * Provides each tenant's limits. Look the limits up for every request instead of caching them,
 * because they can change at run time.
 */
export interface LimitsSource {
  limitsFor(tenant: string): TenantLimits;
}

const MAX_LOGGED_TENANTS = 20;

interface ReadFiles {
  readonly overrides: Overrides;
  /** Paths of the files that are not empty. */
  readonly nonEmptyPaths: ReadonlySet<string>;
}

export interface RuntimeLimitsDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly registry: MetricRegistry;
  readonly readFile: (path: string) => Promise<string>;
}

/**
 * Provides each tenant's limits by applying its overrides on top of the process-wide defaults. The
 * override files are reloaded periodically. If a file is invalid, the previous overrides stay in
 * effect.
 */
export class RuntimeLimits implements LimitsSource {
  readonly #defaults: TenantLimits;
  readonly #settings: RuntimeConfigSettings;
  readonly #deps: RuntimeLimitsDeps;
  readonly #reloadSucceeded: Gauge;
  #byTenant: ReadonlyMap<string, TenantLimits> = new Map();
  /** Overrides from the last successful reload. */
  #overrides: Overrides = new Map();
  /** The paths of the override files that were non-empty at the last successful reload. */
  #nonEmptyPaths: ReadonlySet<string> = new Set();
  /** The warnings about the current files, which a reload does not repeat. */
  #warnings: ReadonlySet<string> = new Set();

  constructor(defaults: TenantLimits, settings: RuntimeConfigSettings, deps: RuntimeLimitsDeps) {
    this.#defaults = defaults;
    this.#settings = settings;
    this.#deps = deps;
    this.#reloadSucceeded = deps.registry.define({
      reloadSucceeded: gauge(
        "runtime_config_last_reload_successful",
        "1 if the last reload of the overrides was successful, otherwise 0.",
      ),
    }).reloadSucceeded;
  }

  limitsFor(tenant: string): TenantLimits {
    return this.#byTenant.get(tenant) ?? this.#defaults;
  }

  overriddenTenants(): Iterable<string> {
    return this.#byTenant.keys();
  }

  /**
   * Loads the overrides at startup. Unlike a failed reload, a failure here is fatal, because the
   * process must not run without its overrides.
   *
   * @throws {OverridesError} if a file is missing or invalid.
   */
  async start(): Promise<void> {
    this.#apply(await this.#read());
  }

  /** Reloads the files periodically until `stop` is aborted. Run this as a background task. */
  async reloadUntil(stop: AbortSignal): Promise<void> {
    if (this.#settings.files.length === 0) return;
    while (!stop.aborted) {
      await this.#deps.clock.sleep(this.#settings.reloadPeriodMs, stop);
      await this.reload();
    }
  }

  /** Reloads the files. If this fails, logs an error and keeps the previous overrides. */
  async reload(): Promise<void> {
    try {
      const before = this.#overrides;
      this.#apply(await this.#read());
      this.#logChanges(before);
    } catch (error) {
      this.#reloadSucceeded.set(0);
      this.#deps.logger.error("cannot reload overrides, keeping the previous ones", { error });
    }
  }

  async #read(): Promise<ReadFiles> {
    const texts = await Promise.all(this.#settings.files.map((path) => this.#readText(path)));
    const files = this.#settings.files.map((path, index) => ({ path, text: texts[index]! }));
    const warnings = new Set<string>();
    const overrides = mergeOverrides(
      files.map(({ path, text }) => parseOverrides(path, text, (warning) => warnings.add(warning))),
    );
    for (const warning of warnings) if (!this.#warnings.has(warning)) this.#deps.logger.warn(warning);
    this.#warnings = warnings;
    return {
      overrides,
      nonEmptyPaths: new Set(files.flatMap(({ path, text }) => (isBlank(text) ? [] : [path]))),
    };
  }

  async #readText(path: string): Promise<string> {
    let text: string;
    try {
      text = await this.#deps.readFile(path);
    } catch (error) {
      throw new OverridesError(fileProblem("-runtime-config.file", path, error), { cause: error });
    }
    // Reject a file that has suddenly become empty. Many tools truncate a file before rewriting it,
    // so we may have caught it mid-write. Dropping the overrides could shorten a tenant's retention
    // and cause its data to be deleted.
    if (isBlank(text) && this.#nonEmptyPaths.has(path))
      throw new OverridesError(
        `-runtime-config.file has become empty: "${path}"; to remove all overrides, write "overrides: {}"`,
      );
    return text;
  }

  #logChanges(before: Overrides): void {
    const now = this.#overrides;
    const tenants = [...new Set([...before.keys(), ...now.keys()])].filter(
      (tenant) => !isDeepStrictEqual(before.get(tenant), now.get(tenant)),
    );
    if (tenants.length === 0) return;
    this.#deps.logger.info("overrides changed", {
      tenantCount: tenants.length,
      tenants: tenants.slice(0, MAX_LOGGED_TENANTS).join(),
    });
  }

  #apply({ overrides, nonEmptyPaths }: ReadFiles): void {
    this.#overrides = overrides;
    this.#nonEmptyPaths = nonEmptyPaths;
    this.#byTenant = new Map(
      [...overrides].map(([tenant, limits]) => [tenant, { ...this.#defaults, ...limits }]),
    );
    this.#reloadSucceeded.set(1);
  }
}

export type RuntimeConfigSettings = SettingsOf<typeof runtimeConfigSettings>;

export const runtimeConfigSettings = defineSettings(
  "Overrides at run time",
  {
    files: setting.list({
      flag: "runtime-config.file",
      default: [],
      category: "basic",
      doc: "YAML files with limits per tenant. They are merged from left to right and reloaded while the process runs.",
    }),
    reloadPeriodMs: setting.durationMs({
      flag: "runtime-config.reload-period",
      yaml: "runtime_config.period",
      default: "10s",
      min: "1ms",
      doc: "How often the files of -runtime-config.file are reloaded.",
    }),
  },
  ({ files }) =>
    files
      .filter((file) => /^https?:/u.test(file))
      .map((file) => `-runtime-config.file must name files, not ${file}: URLs are not supported yet`),
);

function isBlank(text: string): boolean {
  return text.trim() === "";
}
