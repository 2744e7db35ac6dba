import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, describe, expect, it } from "@jest/globals";
import { parse } from "yaml";

import { findProgram, runProgram } from "../support/commands.ts";
import { ServerProcess } from "../support/server-process.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { CHART, DEPLOY } from "./render.ts";

const RULES_PATH = join(CHART, "alerts.yaml");
const START_TIMEOUT_MS = 180_000;
const { groups } = parse(readFileSync(RULES_PATH, "utf8")) as {
  groups: { rules: { alert: string; expr: string; annotations: { runbook_url?: string } }[] }[];
};
const rules = groups.flatMap((group) => group.rules);
const folder = temporaryFolder("alerts");
afterAll(() => folder.remove());

it("every alert links to its own runbook, and every runbook has an alert", () => {
  const anchors = anchorsOf("docs/alerts.md").filter((anchor) => anchor.startsWith("hearth"));
  expect(rules.map(({ alert }) => alert.toLowerCase())).toEqual(anchors);
  expect(rules.map(({ annotations }) => annotations.runbook_url)).toEqual(
    anchors.map((anchor) => `docs/alerts.md#${anchor}`),
  );
});

it("the runbooks link only to sections that exist", () => {
  const links = [...readPage("docs/alerts.md").matchAll(/\]\(([^)#]*)#([^)]+)\)/gu)];
  const broken = links.filter(
    ([, page, anchor]) => !anchorsOf(`docs/${page || "alerts.md"}`).includes(anchor!),
  );
  expect(links).not.toHaveLength(0);
  expect(broken.map(([link]) => link)).toEqual([]);
});

it(
  "the server exports every metric that the alerts use",
  async () => {
    const overrides = join(folder.path, "overrides.yaml");
    writeFileSync(overrides, "overrides: {}");
    await using server = await ServerProcess.start({
      dir: folder.path,
      flags: [`-runtime-config.file=${overrides}`],
    });
    const page = await (await fetch(`${server.url}/metrics`)).text();
    const exported = new Set(
      [...page.matchAll(/^# TYPE (\w+) (\w+)/gmu)].flatMap(([, name, type]) =>
        type === "histogram" ? [`${name}_bucket`, `${name}_count`] : name,
      ),
    );
    const used = rules.flatMap(({ expr }) => expr.match(/\w+(?=\{)/gu) ?? []);
    // Hearth does not export `up`, because Prometheus generates that metric itself.
    expect(used.filter((name) => !exported.has(name))).toEqual(["up"]);
  },
  START_TIMEOUT_MS,
);

(findProgram("promtool") === undefined ? describe.skip : describe)("promtool", () => {
  it("fires each alert for its symptom, and none for a healthy cluster", async () => {
    const symptoms = parse(readFileSync(join(import.meta.dirname, "symptoms.yaml"), "utf8")) as Record<
      string,
      Record<string, string>
    >;
    expect([...new Set(Object.keys(symptoms).map(outcomeOf))]).toEqual([
      "healthy",
      ...rules.map(({ alert }) => alert),
    ]);
    const tests = Object.entries(symptoms).map(([name, changes]) => ({
      name,
      interval: "1m",
      input_series: Object.entries({ ...symptoms["healthy"], ...changes }).map(([series, values]) => ({
        series: series.replace("{", '{job="hearth",'),
        values,
      })),
      promql_expr_test: [
        {
          expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
          eval_time: "30m",
          exp_samples:
            outcomeOf(name) === "healthy" ? [] : [{ labels: `{alertname="${outcomeOf(name)}"}`, value: 1 }],
        },
      ],
    }));
    const path = join(folder.path, "tests.json");
    writeFileSync(path, JSON.stringify({ rule_files: [RULES_PATH], tests }));
    await runProgram("promtool", ["test", "rules", path]);
  });
});

function outcomeOf(symptom: string): string {
  return symptom.split(",")[0]!;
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
