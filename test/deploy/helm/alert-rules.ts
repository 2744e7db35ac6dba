import { readFileSync } from "node:fs";
import { join } from "node:path";

import { parse } from "yaml";

import { CHART } from "./render.ts";

export const RULES_PATH = join(CHART, "alerts.yaml");

const { groups } = parse(readFileSync(RULES_PATH, "utf8")) as {
  groups: { rules: { alert: string; expr: string; annotations: { runbook_url?: string } }[] }[];
};

export const rules = groups.flatMap((group) => group.rules);
