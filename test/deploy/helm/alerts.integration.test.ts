import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, expect, it } from "@jest/globals";

import { dashboards, queries, selectorsOf, shortTitle } from "../dashboards/dashboard-files.ts";
import { declaredMetrics } from "../../repository/metrics/declared-metrics.ts";
import { ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { rules } from "./alert-rules.ts";
import { DEPLOY } from "./render.ts";

const START_TIMEOUT_MS = 180_000;
const folder = temporaryFolder("alerts");
afterAll(() => folder.remove());

it("every alert links to its own runbook, and every runbook has an alert", () => {
  const anchors = anchorsOf("docs/operations/runbooks.md").filter((anchor) => anchor.startsWith("hearth"));
  expect(rules.map(({ alert }) => alert.toLowerCase())).toEqual(anchors);
  expect(rules.map(({ annotations }) => annotations.runbook_url)).toEqual(
    anchors.map((anchor) => `docs/operations/runbooks.md#${anchor}`),
  );
});

it.each(rules)("the runbook of $alert names panels that show a metric of the alert", ({ alert, expr }) => {
  const section =
    readPage("docs/operations/runbooks.md").split(`\n## ${alert}\n`)[1]?.split("\n## ")[0] ?? "";
  const sentence = section.split("\nDashboard: ")[1]?.replaceAll("\n", " ") ?? "";
  const [title, ...panels] = Array.from(sentence.matchAll(/\*\*(.+?)\*\*/gu), ([, name]) => name);
  const dashboard = dashboards.find((each) => shortTitle(each) === title);
  const found = panels.map((name) =>
    dashboard?.panels.find((panel) => panel.title === name && panel.targets),
  );
  expect(found.map((panel) => panel?.title)).toEqual(panels);
  const targets = found.flatMap((panel) => panel?.targets ?? []);
  const shown = new Set(targets.flatMap((target) => metricsOf(target.expr)));
  // One alert counts the slowest writes to the log, while its panel shows the duration of all.
  const wanted = metricsOf(expr.replace("write_timeouts_total", "write_duration_seconds_bucket"));
  expect(wanted.filter((metric) => shown.has(metric))).not.toHaveLength(0);
});

it.each(dashboards)("the panels of $title fill the grid without overlapping", ({ panels }) => {
  const cells = panels.flatMap(({ gridPos: { x, y, w, h } }) =>
    Array.from({ length: w * h }, (_, index) => (y + Math.floor(index / w)) * 24 + x + (index % w)),
  );
  expect(cells.sort((a, b) => a - b)).toEqual(cells.map((_, index) => index));
});

it(
  "the server exports every metric that the alerts and dashboards use, and none that the reference lacks",
  async () => {
    const overrides = join(folder.path, "overrides.yaml");
    writeFileSync(overrides, "overrides: {}");
    const tokens = join(folder.path, "auth.yaml");
    writeFileSync(tokens, "anonymous: { tenants: all, roles: [monitor] }");
    await using server = await ServerProcess.start({
      dir: folder.path,
      flags: [
        `-runtime-config.file=${overrides}`,
        `-auth.file=${tokens}`,
        "-ruler.enabled",
        "-scrape.targets=nobody=127.0.0.1:1",
      ],
    });
    const page = await (await fetch(`${server.url}/metrics`)).text();
    const exported = new Set(
      [...page.matchAll(/^# TYPE (\w+) (\w+)/gmu)].flatMap(([, name, type]) =>
        type === "histogram" ? [`${name}_bucket`, `${name}_count`, `${name}_sum`] : name,
      ),
    );
    const used = new Set(
      [...rules.map(({ expr }) => expr), ...queries.map(({ expression }) => expression)].flatMap(metricsOf),
    );
    // Hearth does not export `up`, because Prometheus generates that metric itself.
    expect([...used].filter((name) => !exported.has(name))).toEqual(["up"]);

    const documented = new Set(declaredMetrics().map(({ name, type }) => `# TYPE ${name} ${type}`));
    const own = page.match(/^# TYPE (?!process_|nodejs_).+/gmu)!;
    expect(own.filter((line) => !documented.has(line))).toEqual([]);
  },
  START_TIMEOUT_MS,
);

function metricsOf(expression: string): string[] {
  return selectorsOf(expression).map((selector) => selector.split("{")[0]!);
}

function readPage(path: string): string {
  return readFileSync(join(DEPLOY, "..", path), "utf8");
}

function anchorsOf(path: string): string[] {
  const headings = readPage(path).match(/(?<=^#+ ).*/gmu) ?? [];
  return headings.map((heading) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/gu, "")
      .replaceAll(" ", "-"),
  );
}
