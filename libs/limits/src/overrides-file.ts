import {
  buildCatalog,
  classifyYamlPath,
  referenceInFile,
  referenceInValue,
  YamlFile,
  type Assignment,
  type UnknownKey,
} from "@hearth/config";
import { InvalidArgumentError } from "@hearth/errors";
import { isScalar } from "yaml";
import { limitsSettings, type TenantLimits } from "./limits-schema.ts";

/** Maps each tenant ID to the limits that are overridden for that tenant. */
export type Overrides = ReadonlyMap<string, Partial<TenantLimits>>;

/** Thrown when an overrides file is invalid. The message lists every problem found. */
export class OverridesError extends InvalidArgumentError {}

const catalog = buildCatalog({ limits: limitsSettings });

/**
 * Parses an overrides file of the form `overrides: { <tenant>: { <limit>: value } }`. Pyroscope
 * settings that do not apply to Hearth are accepted and ignored.
 *
 * @param onIgnored - called for each of Pyroscope's limits that has no effect here.
 * @throws {OverridesError} if the file is invalid or contains an unknown key.
 */
export function parseOverrides(
  fileName: string,
  text: string,
  onIgnored: (warning: string) => void = () => {},
): Overrides {
  const classify = (path: string, value: unknown): UnknownKey => {
    // Pass `true` so that even a period of 0 counts as set: it lifts the default retention.
    const verdict = classifyYamlPath(path, path.endsWith("retention_period") ? true : value);
    if (verdict === undefined) return "unknown";
    if (verdict.type === "rejected") return { problem: `is not supported: ${verdict.reason}` };
    onIgnored(`override without effect, ${verdict.reason}: ${path.replace("limits.", "")}`);
    return "ignored";
  };
  const file = new YamlFile(fileName, text);
  const overrides = new Map<string, Partial<TenantLimits>>();
  for (const { key, value } of file.root?.items ?? []) {
    if (keyText(key) !== "overrides") {
      file.report(key, `unknown key ${keyText(key)}`);
      continue;
    }
    for (const tenant of file.asMap(value, "overrides")?.items ?? []) {
      const limits = file.asMap(tenant.value, `the overrides of ${keyText(tenant.key)}`);
      const firstProblem = file.problems.length;
      const assignments = limits ? file.readSettings(limits, catalog, "limits", classify) : [];
      for (const { entry, value: limit, path } of assignments) {
        const reference = referenceInValue(entry.setting, limit);
        if (reference) file.report(tenant.key, `${path} contains ${reference.withoutDefault}`);
      }
      nameTenant(file.problems, firstProblem, keyText(tenant.key));
      overrides.set(keyText(tenant.key), toLimits(assignments));
    }
  }
  if (file.problems.length === 0) return overrides;
  const hint = referenceInFile(text)
    ? "; variables are not replaced in this file, even with -config.expand-env"
    : "";
  throw new OverridesError(`invalid overrides in -runtime-config.file: ${file.problems.join("; ")}${hint}`);
}

/**
 * Merges the overrides of several files. If several files set the same limit, the last one wins.
 */
export function mergeOverrides(files: readonly Overrides[]): Overrides {
  const merged = new Map<string, Partial<TenantLimits>>();
  for (const overrides of files) {
    for (const [tenant, limits] of overrides) merged.set(tenant, { ...merged.get(tenant), ...limits });
  }
  return merged;
}

/**
 * Appends the tenant ID to each message in `problems`, starting at index `first`. The messages
 * include a line number, but that alone does not tell the user which tenant's limits are wrong.
 */
function nameTenant(problems: string[], first: number, tenant: string): void {
  for (let index = first; index < problems.length; index++) problems[index] += ` (tenant ${tenant})`;
}

function toLimits(assignments: readonly Assignment[]): Partial<TenantLimits> {
  return Object.fromEntries(assignments.map(({ entry, value }) => [entry.field, value]));
}

function keyText(key: unknown): string {
  return isScalar(key) ? String(key.value) : String(key);
}
