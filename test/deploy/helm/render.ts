import { readdirSync } from "node:fs";
import { basename, join } from "node:path";

import { runProgram } from "../../support/commands.ts";

export const DEPLOY = join(import.meta.dirname, "..", "..", "..", "deploy");
export const CHART = join(DEPLOY, "helm", "hearth");

export interface ValueSet {
  readonly name: string;
  readonly valuesPath: string;
  readonly goldenPath: string;
}

/**
 * The sets of Helm values that the chart is tested with. The golden files for the first two sets
 * double as the plain manifests that users can apply without Helm.
 */
export const valueSets: readonly ValueSet[] = [
  ...Object.entries({ "single-binary": "values.yaml", microservices: "values-microservices.yaml" }).map(
    ([name, file]) => ({
      name,
      valuesPath: join(CHART, file),
      goldenPath: join(DEPLOY, "kubernetes", `${name}.yaml`),
    }),
  ),
  ...readdirSync(join(import.meta.dirname, "values")).map((file) => ({
    name: basename(file, ".yaml"),
    valuesPath: join(import.meta.dirname, "values", file),
    goldenPath: join(import.meta.dirname, "golden", file),
  })),
];

/** Renders the release `hearth` in the namespace `hearth`. */
export function render(...flags: string[]): Promise<string> {
  return runProgram("helm", ["template", "hearth", CHART, "--namespace=hearth", ...flags]);
}

export async function renderGolden({ valuesPath }: ValueSet): Promise<string> {
  const manifests = await render("--values", valuesPath, "--skip-tests");
  // Remove blank lines, because they vary between Helm versions.
  const compact = manifests.replaceAll(/\n+/gu, "\n");
  return `# Generated from the chart and ${basename(valuesPath)} by \`npm run generate -- chart\`. Do not edit.\n${compact}`;
}
