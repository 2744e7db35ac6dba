/** Reads the generated dashboards, so that the tests see what Grafana gets. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { CHART } from "../helm/render.ts";

export interface DashboardFile {
  readonly uid: string;
  readonly title: string;
  readonly templating: { readonly list: readonly Variable[] };
  readonly panels: readonly {
    readonly title: string;
    readonly gridPos: { readonly x: number; readonly y: number; readonly w: number; readonly h: number };
    readonly targets?: readonly { readonly expr: string; readonly legendFormat: string }[];
  }[];
}

export interface Variable {
  readonly name: string;
  readonly type: string;
  readonly query: string;
  readonly allValue?: string;
}

export interface Query {
  /** The titles of the dashboard and the panel, and the legend, separated by slashes. */
  readonly name: string;
  readonly dashboard: DashboardFile;
  readonly expression: string;
  readonly legend: string;
}

const DASHBOARD_FOLDER = join(CHART, "dashboards");

export const dashboards = readdirSync(DASHBOARD_FOLDER).map(
  (name) => JSON.parse(readFileSync(join(DASHBOARD_FOLDER, name), "utf8")) as DashboardFile,
);

export const queries: readonly Query[] = dashboards.flatMap((dashboard) =>
  dashboard.panels.flatMap(({ title, targets = [] }) =>
    targets.map(({ expr, legendFormat }) => ({
      name: `${shortTitle(dashboard)} / ${title} / ${legendFormat}`,
      dashboard,
      expression: expr,
      legend: legendFormat,
    })),
  ),
);

export function shortTitle({ title }: DashboardFile): string {
  return title.replace("Hearth / ", "");
}

/** Returns the series selectors of an expression, such as `up{job=~"$job"}`. */
export function selectorsOf(expression: string): string[] {
  return expression.match(/\w+\{[^}]*\}/gu) ?? [];
}
