import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, describe, expect, it } from "@jest/globals";
import { parse } from "yaml";

import { runProgram } from "../../support/commands.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { rules, RULES_PATH } from "./alert-rules.ts";

const folder = temporaryFolder("alerts");
afterAll(() => folder.remove());

describe("promtool", () => {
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
      input_series: Object.entries({ ...(isLong(name) ? {} : symptoms["healthy"]), ...changes }).map(
        ([series, values]) => ({
          series: series.replace("{", '{job="hearth",'),
          values,
        }),
      ),
      promql_expr_test: [
        {
          expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
          eval_time: isLong(name) ? "1d" : "30m",
          exp_samples:
            outcomeOf(name) === "healthy" ? [] : [{ labels: `{alertname="${outcomeOf(name)}"}`, value: 1 }],
        },
      ],
    }));
    const path = join(folder.path, "tests.json");
    for (const [interval, some] of Map.groupBy(tests, ({ name }) => (isLong(name) ? "15m" : "1m"))) {
      writeFileSync(
        path,
        JSON.stringify({ rule_files: [RULES_PATH], evaluation_interval: interval, tests: some }),
      );
      await runProgram("promtool", ["test", "rules", path]);
    }
  }, 180_000);
});

function isLong(symptom: string): boolean {
  return symptom.endsWith("after a day");
}

function outcomeOf(symptom: string): string {
  return symptom.split(",")[0]!;
}
