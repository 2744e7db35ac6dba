// Generates docs/reference/metrics.md. With --check, it writes nothing and fails if the page is
// stale.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { REPOSITORY_ROOT } from "../../support/repository-files.ts";
import { type DeclaredMetric, declaredMetrics } from "./declared-metrics.ts";

const PAGE = "docs/reference/metrics.md";

/** The sections of the page, each with the packages whose metrics it lists. */
const SECTIONS: Readonly<Record<string, readonly string[]>> = {
  "The process": [
    "libs/telemetry",
    "services/addons/console",
    "libs/limits",
    "services/standalone",
    "services/addons/self-profiler",
  ],
  Requests: ["libs/rpc"],
  "Access and TLS": ["libs/auth", "libs/server"],
  "Object storage": ["libs/object-store"],
  Distributor: ["services/distributor"],
  "Segment writer": ["services/segment-writer"],
  Metastore: ["services/metastore"],
  "Compaction worker": ["services/compaction-worker"],
  "Query frontend": ["services/query-frontend"],
  "Query backend": ["services/query-backend"],
  Scraper: ["services/addons/scraper"],
  "Debug files": ["services/addons/debug-files"],
  "Recording rules": ["services/addons/ruler"],
  Findings: ["services/addons/findings"],
};

const INTRODUCTION = `# Metrics

This page lists the metrics that Hearth exports at \`/metrics\`, in the Prometheus format.
[The dashboards](../operations/monitoring.md) and [the alerts](../operations/runbooks.md) are built
on them.

- A process exports only the metrics of the services and features that it runs. A metric with labels
  may have no series until there is something to count.
- Names start with \`pyroscope_\` or \`objstore_\`, as Pyroscope's do.
- A histogram appears as three series, which end in \`_bucket\`, \`_sum\` and \`_count\`.
- Tenants beyond \`-metrics.max-tenants\` are counted together, as \`tenant="other"\`.
- Each process also exports the standard \`process_…\` and \`nodejs_…\` metrics of the prom-client
  library, which are not listed here.

\`npm run generate -- metrics\` writes this page from the declarations in the code.
`;

const path = join(REPOSITORY_ROOT, PAGE);
const wanted = metricsPage(declaredMetrics());
if (!process.argv.includes("--check")) {
  writeFileSync(path, wanted);
} else if (readFileSync(path, "utf8") !== wanted) {
  process.stderr.write(`${PAGE} is stale: run npm run generate -- metrics\n`);
  process.exitCode = 1;
}

function metricsPage(metrics: readonly DeclaredMetric[]): string {
  const known = new Set(Object.values(SECTIONS).flat());
  const homeless = metrics.find(({ folder }) => !known.has(folder));
  if (homeless) throw new Error(`add ${homeless.folder} to SECTIONS in ${import.meta.filename}`);
  const sections = Object.entries(SECTIONS).map(([title, folders]) => {
    const rows = metrics.filter(({ folder }) => folders.includes(folder)).map(cellsOf);
    const table = [["Metric", "Type", "Labels", "Meaning"], ["---", "---", "---", "---"], ...rows];
    const lines = table.map((cells) => `| ${cells.join(" | ")} |\n`);
    return `\n## ${title}\n\n<!-- prettier-ignore -->\n${lines.join("")}`;
  });
  return INTRODUCTION + sections.join("");
}

function cellsOf({ name, type, labels, help }: DeclaredMetric): string[] {
  const codes = labels.map((label) => `\`${label}\``);
  return [`\`${name}\``, type, codes.join(", "), help.replaceAll(/[|<*]/gu, "\\$&")];
}
