/** Lists the names that configurations, dashboards and scripts use, from the generated files. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { parse } from "yaml";

import { COMMANDS } from "../../../cli/src/command-table.ts";
import { ROOT } from "./frozen-release.ts";

interface ValuesSchema {
  readonly properties?: Readonly<Record<string, ValuesSchema>>;
}

const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

/** Returns one line for each name, which begins with its kind. */
export async function currentNames(): Promise<string[]> {
  const values = chartValues(JSON.parse(read("deploy/helm/hearth/values.schema.json")) as ValuesSchema, "");
  return [
    ...new Set([...settings(), ...values, ...metrics(), ...routes(), ...(await commandFlags())]),
  ].sort();
}

/** A setting has up to three names: a flag, an environment variable and a key in the file. */
function settings(): string[] {
  const entries = read("docs/reference/settings.md").matchAll(/^- `(\S+)` \((\w+).*(?:\n {2}Also (.*))?/gmu);
  return [...entries].flatMap(([, name = "", type, others = ""]) =>
    [name, ...quotedIn(others)].map((each) => `setting ${each} ${type}`),
  );
}

function chartValues({ properties = {} }: ValuesSchema, prefix: string): string[] {
  return Object.entries(properties).flatMap(([name, schema]) => [
    `chart-value ${prefix}${name}`,
    ...chartValues(schema, `${prefix}${name}.`),
  ]);
}

function metrics(): string[] {
  const rows = read("docs/reference/metrics.md").matchAll(/^\| `(\w+)` +\| (\w+) +\|([^|]*)\|/gmu);
  return [...rows].flatMap(([, name, type, labels = ""]) => [
    `metric ${name} ${type}`,
    ...quotedIn(labels).map((label) => `metric-label ${name} ${label}`),
  ]);
}

function routes(): string[] {
  const { paths } = parse(read("docs/reference/openapi.yaml"), { maxAliasCount: -1 }) as {
    paths: Record<string, object>;
  };
  return Object.entries(paths).flatMap(([path, operations]) =>
    Object.keys(operations).map((method) => `route ${path} ${method}`),
  );
}

async function commandFlags(): Promise<string[]> {
  const lines: string[] = [];
  for (const [name, { load }] of Object.entries(COMMANDS)) {
    const options = (await load()).run.parser?.().options ?? [];
    const flags = options.flatMap(({ long, short }) => [long, short]).filter((flag) => flag !== undefined);
    lines.push(...flags.map((flag) => `command-flag ${name} ${flag}`));
  }
  return lines;
}

function quotedIn(text: string): string[] {
  return text.split("`").filter((_, index) => index % 2 === 1);
}
