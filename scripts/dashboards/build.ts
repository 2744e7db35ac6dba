/** Turns the description of a dashboard into Grafana's JSON model, with the foundation SDK. */
import * as common from "@grafana/grafana-foundation-sdk/common";
import * as grafana from "@grafana/grafana-foundation-sdk/dashboard";
import { DataqueryBuilder } from "@grafana/grafana-foundation-sdk/prometheus";
import { PanelBuilder as StatBuilder } from "@grafana/grafana-foundation-sdk/stat";
import { PanelBuilder as GraphBuilder } from "@grafana/grafana-foundation-sdk/timeseries";

import { type Colors, type Dashboard, type Panel, UNITS } from "./model.ts";
import { series } from "./promql.ts";

const DATASOURCE = { type: "prometheus", uid: "${datasource}" };
const TAG = "hearth";
const GRID_WIDTH = 24;
const STAT = { perLine: 6, height: 4 };
const GRAPH = { perLine: 3, height: 8 };

/** Pyroscope exports the same metric, and runs beside Hearth during a migration. */
const OWN_BUILD = 'goversion=~"node.*"';

export function buildDashboard(dashboard: Dashboard): grafana.Dashboard {
  const builder = new grafana.DashboardBuilder(`Hearth / ${dashboard.title}`)
    .uid(`hearth-${dashboard.name}`)
    .description(dashboard.description)
    .tags([TAG])
    .readonly()
    .tooltip(grafana.DashboardCursorSync.Crosshair)
    .time({ from: "now-1h", to: "now" })
    .refresh("1m")
    .variables(variablesOf(dashboard))
    .link(
      new grafana.DashboardLinkBuilder("Hearth")
        .type(grafana.DashboardLinkType.Dashboards)
        .tags([TAG])
        .includeVars(true)
        .keepTime(true),
    );
  // The SDK assigns no IDs, but links to a panel need one.
  let id = 0;
  for (const [heading, panels] of Object.entries(dashboard.rows)) {
    builder.withRow(new grafana.RowBuilder(heading).id(++id));
    const stats = panels.filter(({ stat }) => stat !== undefined);
    const graphs = panels.filter(({ stat }) => stat === undefined);
    for (const [panel, width] of withWidths(stats, STAT.perLine))
      builder.withPanel(buildPanel(panel).id(++id).span(width).height(STAT.height));
    for (const [panel, width] of withWidths(graphs, GRAPH.perLine))
      builder.withPanel(buildPanel(panel).id(++id).span(width).height(GRAPH.height));
  }
  const built = builder.build();
  // The SDK always puts links into a menu, but these are the way to the other dashboards.
  for (const link of built.links ?? []) delete link.placement;
  return built;
}

/** Spreads panels evenly over as few lines as possible, so that each line fills the grid. */
function withWidths(panels: readonly Panel[], perLine: number): [Panel, number][] {
  if (panels.length === 0) return [];
  const count = Math.ceil(panels.length / Math.ceil(panels.length / perLine));
  const width = Math.floor(GRID_WIDTH / count);
  const line = panels
    .slice(0, count)
    .map((panel, index): [Panel, number] => [panel, index < GRID_WIDTH % count ? width + 1 : width]);
  return [...line, ...withWidths(panels.slice(count), perLine)];
}

function variablesOf({ hasTenants }: Dashboard) {
  const tenants = series("pyroscope_distributor_arrivals_total");
  return [
    new grafana.DatasourceVariableBuilder("datasource").label("Data source").type("prometheus"),
    // This pattern also matches series without the label, as they are outside Kubernetes.
    labelVariable("namespace", "Namespace", `pyroscope_build_info{${OWN_BUILD}}`).allValue(".*"),
    // Here, "All" must stand for the listed jobs, because other programs also export `up`,
    // `process_…` and `objstore_…`.
    labelVariable("job", "Job", `pyroscope_build_info{${OWN_BUILD}, namespace=~"$namespace"}`),
    ...(hasTenants ? [labelVariable("tenant", "Tenant", tenants).allValue(".+")] : []),
  ];
}

function labelVariable(name: string, label: string, selector: string): grafana.QueryVariableBuilder {
  const query = `label_values(${selector}, ${name})`;
  return new grafana.QueryVariableBuilder(name)
    .label(label)
    .datasource(DATASOURCE)
    .query(query)
    .definition(query)
    .refresh(grafana.VariableRefresh.OnTimeRangeChanged)
    .sort(grafana.VariableSort.AlphabeticalAsc)
    .multi(true)
    .includeAll(true)
    .current({ text: ["All"], value: ["$__all"] });
}

function buildPanel(panel: Panel): StatBuilder | GraphBuilder {
  const targets = Object.entries(panel.queries).map(([legend, expression], index) => {
    const query = new DataqueryBuilder()
      .refId(String.fromCodePoint("A".codePointAt(0)! + index))
      .datasource(DATASOURCE)
      .expr(expression)
      .legendFormat(legend);
    // With a range query, a stat would keep showing the last value of a process that is gone.
    return panel.stat ? query.instant() : query.range();
  });
  const builder = (panel.stat ? statPanel(panel.stat) : graphPanel())
    .title(panel.title)
    .description(`${panel.shows}\n\n**Normal:** ${panel.normal}\n\n**Otherwise:** ${panel.action}`)
    .datasource(DATASOURCE)
    .unit(UNITS[panel.unit])
    .targets(targets);
  return panel.whenEmpty === undefined ? builder : builder.noValue(panel.whenEmpty);
}

function statPanel([base, ...steps]: Colors): StatBuilder {
  return new StatBuilder()
    .graphMode(common.BigValueGraphMode.None)
    .colorMode(common.BigValueColorMode.Value)
    .textMode(common.BigValueTextMode.ValueAndName)
    .wideLayout(false)
    .reduceOptions(new common.ReduceDataOptionsBuilder().calcs(["lastNotNull"]))
    .colorScheme(new grafana.FieldColorBuilder().mode(grafana.FieldColorModeId.Thresholds))
    .thresholds(
      new grafana.ThresholdsConfigBuilder()
        .mode(grafana.ThresholdsMode.Absolute)
        // Without a value, Grafana uses the first color, so "No data" must not get a green one.
        .steps([
          { value: null, color: "text" },
          { value: 0, color: base },
          ...steps.map(([value, color]) => ({ value, color })),
        ]),
    );
}

function graphPanel(): GraphBuilder {
  return new GraphBuilder()
    .axisSoftMin(0)
    .fillOpacity(10)
    .legend(
      new common.VizLegendOptionsBuilder()
        .showLegend(true)
        .displayMode(common.LegendDisplayMode.List)
        .placement(common.LegendPlacement.Bottom),
    )
    .tooltip(
      new common.VizTooltipOptionsBuilder()
        .mode(common.TooltipDisplayMode.Multi)
        .sort(common.SortOrder.Descending),
    );
}
