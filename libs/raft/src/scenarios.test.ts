import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";

import { ruleOf, runScenario } from "../test/scenario/run-scenario.ts";

const folder = join(import.meta.dirname, "..", "test", "scenarios");
const scenarios = readdirSync(folder)
  .filter((file) => file.endsWith(".scenario"))
  .map((file) => ({ file, text: readFileSync(join(folder, file), "utf8") }))
  .map((scenario) => ({ ...scenario, name: ruleOf(scenario.text) }));

/**
 * Whether to update the scenario files, replacing the expected traces with the actual traces.
 * Review the diff before you commit it.
 */
const isUpdating = process.env["UPDATE_SCENARIOS"] === "1";

describe("the core", () => {
  it.each(scenarios)("$name ($file)", ({ file, text }) => {
    const actual = runScenario(text);
    if (isUpdating) writeFileSync(join(folder, file), actual);
    expect(actual).toBe(isUpdating ? actual : text);
  });

  it("has a different rule for each scenario", () => {
    const names = scenarios.map(({ name }) => name);
    expect(names).toEqual([...new Set(names)]);
  });
});
