/** Lists the names that configurations, dashboards and scripts use, from the generated files. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { parse } from "yaml";

import { ROOT } from "./frozen-release.ts";

interface Entry {
  /** One line for each name, which begins with its kind. */
  readonly lines: readonly string[];
  readonly isPromised: boolean;
}

const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

/** The settings that Pyroscope also has, each by its flag, or by its key if it has no flag. */
export const PYROSCOPE_SETTINGS: readonly string[] = read(
  "test/conformance/compatibility/pyroscope-settings.txt",
)
  .trimEnd()
  .split("\n");

/** OpenTelemetry's routes and the operator pages are left out, because they may change. */
const PYROSCOPE_ROUTES = [
  /^\/(?:adhocprofiles|capabilities|debuginfo|grpc|push|querier|settings|vcs|version)\./u,
  /^\/(?:pyroscope\/|debug\/pprof\/|api\/v1\/status\/(?:buildinfo|config))/u,
  /^\/(?:ingest|metrics|ready)$/u,
];

/**
 * A release freezes the promised names. They are later looked for among all names, because a metric
 * must stay even after our dashboards have stopped using it.
 */
export function currentNames(which: "promised" | "all"): string[] {
  const entries = [...settings(), ...metrics(), ...routes()];
  const chosen = entries.filter(({ isPromised }) => which === "all" || isPromised);
  return [...new Set(chosen.flatMap(({ lines }) => lines))].sort();
}

/** A setting has up to three names: a flag, an environment variable and a key in the file. */
function settings(): Entry[] {
  const entries = read("docs/reference/settings.md").matchAll(
    /^- `(\S+)` \((\w+).*?, (basic|advanced|experimental).*(?:\n {2}Also (.*))?/gmu,
  );
  return [...entries].map(([, name = "", type, category, others = ""]) => ({
    lines: [name, ...quotedIn(others)].map((each) => `setting ${each} ${type}`),
    isPromised: category === "basic" || PYROSCOPE_SETTINGS.includes(name),
  }));
}

function metrics(): Entry[] {
  const files = globSync("deploy/helm/hearth/{alerts.yaml,dashboards/*.json}", { cwd: ROOT });
  const used = new Set(files.flatMap((path) => read(path).split(/\W+/u)));
  const rows = read("docs/reference/metrics.md").matchAll(/^\| `(\w+)` +\| (\w+) +\|([^|]*)\|/gmu);
  return [...rows].map(([, name, type, labels = ""]) => ({
    lines: [`metric ${name} ${type}`, ...quotedIn(labels).map((label) => `metric-label ${name} ${label}`)],
    isPromised: ["", "_bucket", "_count", "_sum"].some((suffix) => used.has(`${name}${suffix}`)),
  }));
}

function routes(): Entry[] {
  const { paths } = parse(read("docs/reference/openapi.yaml"), { maxAliasCount: -1 }) as {
    paths: Record<string, object>;
  };
  return Object.entries(paths).map(([path, operations]) => ({
    lines: Object.keys(operations).map((method) => `route ${path} ${method}`),
    isPromised: PYROSCOPE_ROUTES.some((pattern) => pattern.test(path)),
  }));
}

function quotedIn(text: string): string[] {
  return text.split("`").filter((_, index) => index % 2 === 1);
}
