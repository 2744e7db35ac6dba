/**
 * Generates the Grafana dashboards. They are written into the chart, because Helm reads no files
 * outside it, and the Compose file mounts them from there. With --check, the script writes nothing
 * and fails if a file is stale.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { buildDashboard } from "./build.ts";
import { metastore } from "./metastore.ts";
import { overview } from "./overview.ts";
import { readPath } from "./read-path.ts";
import { tenants } from "./tenants.ts";
import { writePath } from "./write-path.ts";

const FOLDER = join(import.meta.dirname, "..", "..", "deploy", "helm", "hearth", "dashboards");

const wanted = new Map(
  [overview, writePath, readPath, metastore, tenants].map((dashboard) => [
    `${dashboard.name}.json`,
    `${JSON.stringify(buildDashboard(dashboard), undefined, 2)}\n`,
  ]),
);

if (process.argv.includes("--check")) {
  const found = new Map(readdirSync(FOLDER).map((name) => [name, readFileSync(join(FOLDER, name), "utf8")]));
  for (const name of new Set([...wanted.keys(), ...found.keys()])) {
    if (found.get(name) === wanted.get(name)) continue;
    process.stderr.write(`the dashboard ${name} is stale: run npm run generate -- dashboards\n`);
    process.exitCode = 1;
  }
} else {
  rmSync(FOLDER, { recursive: true, force: true });
  mkdirSync(FOLDER);
  for (const [name, text] of wanted) writeFileSync(join(FOLDER, name), text);
}
