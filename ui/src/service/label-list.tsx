import type { LabelTotals, LabelValueTotal } from "@hearth/analysis";
import {
  addFilter,
  equals,
  formatFilters,
  hasFilter,
  removeFilter,
  type Filter,
} from "@hearth/reports/text/filters";
import { NO_VALUE } from "@hearth/reports/text/names";
import { formatShare } from "@hearth/reports/text/numbers";
import { typeParam } from "@hearth/reports/text/profile-types";
import { fixedRange } from "@hearth/reports/text/time-range";
import type { VNode } from "preact";
import { useRef, useState } from "preact/hooks";

import { currentAddress, linkTo, navigate, setParams, useAddress } from "../address/router.ts";
import { maxOf } from "../chart/paths.ts";
import { Sparkline, type SparklineProps } from "../chart/sparkline.tsx";
import { hoveredSeries } from "../chart/time-chart.tsx";
import { Pane } from "../controls/pane.tsx";
import { stackFilterParams } from "../selection/selection.ts";
import { groupLabels } from "./labels.ts";
import type { Service, ServiceProps, Totals } from "./use-service.ts";
import { useValueCharts } from "./use-value-charts.ts";

const MAX_UNFOLDED_VALUES = 8;
const FOLDED_VALUES = 5;

/** Long values are shortened in the middle, because pod names differ only at the end. */
const KEPT_SUFFIX_LENGTH = 6;

interface LabelProps extends ServiceProps {
  readonly totals: Totals;
  readonly label: LabelTotals;
}

export function LabelList({ service }: ServiceProps): VNode {
  return (
    <Pane query={service.selectionTotals}>{(totals) => <Sections service={service} totals={totals} />}</Pane>
  );
}

function Sections({ service, totals }: Omit<LabelProps, "label">): VNode {
  const { varying, constant } = groupLabels(totals.labels, service.filters, useAddress().get("by"));
  return (
    <>
      {varying.map((label) => (
        <LabelSection key={label.name} service={service} totals={totals} label={label} />
      ))}
      {service.selection.filter && varying.length > 0 && (
        <section>
          <p class="label-note quiet">Labels count all stacks, regardless of the filters on functions.</p>
        </section>
      )}
      {constant.length > 0 && (
        <section>
          <h2 class="label-head">Same everywhere</h2>
          {constant.map(({ name, values }) => (
            <p key={name} class="label-note">
              <span class="quiet">{name}</span> {values[0]?.value}
            </p>
          ))}
        </section>
      )}
      {totals.usage && varying.length + constant.length === 0 && (
        <section>
          <h2 class="label-head">No labels</h2>
          <p class="label-note quiet">
            Add labels such as region or pod in your agent to filter and compare by them.
          </p>
        </section>
      )}
    </>
  );
}

function LabelSection(props: LabelProps): VNode {
  const { name, values, valueCount } = props.label;
  const [isExpanded, setExpanded] = useState(false);
  const [picked, setPicked] = useState<string | undefined>(undefined);
  const section = useRef<HTMLElement>(null);
  const { data: series = [], error } = useValueCharts(props.service, props.label, section);
  const max = maxOf(series.flatMap(({ levels }) => levels));
  const chart = props.service.chart.data;
  const versions = chart?.splitBy === name ? chart.series : [];
  const chartOf = ({ value }: LabelValueTotal): SparklineProps => {
    const isOwn = (each: { readonly name: string }): boolean => each.name === (value || NO_VALUE);
    return { values: series.find(isOwn)?.levels ?? [], max, color: versions.find(isOwn)?.color };
  };
  const canFold = values.length > MAX_UNFOLDED_VALUES;
  // The value with the highest peak sets the scale, and the versions are the large chart's legend.
  // Neither is ever hidden.
  const highest = values.find((value) => chartOf(value).values.includes(max));
  const visible = values.filter(
    (value, index) =>
      !canFold || isExpanded || index < FOLDED_VALUES || value === highest || chartOf(value).color,
  );
  const hiddenCount = valueCount - visible.length;
  const sideA = visible.find(({ value }) => value === picked)?.value;
  const pick = (value: string): void => {
    if (sideA === undefined || sideA === value) setPicked(sideA === value ? undefined : value);
    else navigate(compareLink(props.service, { a: equals(name, sideA), b: equals(name, value) }));
  };
  return (
    <section ref={section}>
      <div class="label-head">
        <h2 class="cut" title={name}>
          {name}
        </h2>
        <small class="quiet">{valueCount > 1 && valueCount}</small>
        {error && (
          <small class="bad" title={error.message}>
            No charts
          </small>
        )}
      </div>
      {visible.map((value) => (
        <div key={value.value} class="label-row">
          <ValueButton {...props} entry={value} chart={chartOf(value)} />
          {valueCount > 1 && <PickButton name={name} value={value.value} sideA={sideA} onPick={pick} />}
        </div>
      ))}
      {sideA !== undefined && (
        <p class="label-note" role="status">
          Choose B, or compare with{" "}
          <a
            class="link"
            href={compareLink(props.service, {
              a: { name, operator: "!=", value: sideA },
              b: equals(name, sideA),
            })}
          >
            all others
          </a>
          .
        </p>
      )}
      {isExpanded && hiddenCount > 0 && (
        <p class="label-note quiet">Use Filter to find the other {hiddenCount}.</p>
      )}
      {(isExpanded || visible.length < values.length) && (
        <button class="label-value quiet" aria-expanded={isExpanded} onClick={() => setExpanded(!isExpanded)}>
          {isExpanded ? "Show fewer" : `Show ${values.length - visible.length} more`}
        </button>
      )}
    </section>
  );
}

interface PickProps {
  readonly name: string;
  readonly value: string;
  /** The value that was picked first, if any. */
  readonly sideA: string | undefined;
  readonly onPick: (value: string) => void;
}

/** The first click in a section picks side A, and the second one opens the comparison. */
function PickButton({ name, value, sideA, onPick }: PickProps): VNode {
  const label = `Compare ${name} ${value || NO_VALUE} with ${sideA === undefined || sideA === value ? "another one" : sideA || NO_VALUE}`;
  return (
    <button title={label} aria-pressed={sideA === value} onClick={() => onPick(value)}>
      <span class="sr">{label} </span>
      {sideA === undefined ? (
        "vs."
      ) : (
        <b class={sideA === value ? "less" : "more"}>{sideA === value ? "A" : "B"}</b>
      )}
    </button>
  );
}

/** Links to a comparison of two parts of what the view shows. */
function compareLink(
  { name, filters, selection, window }: Service,
  sides: Record<"a" | "b", Filter>,
): string {
  return linkTo("compare", {
    service: name,
    type: typeParam(selection.typeId),
    a: formatFilters(addFilter(filters, sides.a)),
    b: formatFilters(addFilter(filters, sides.b)),
    ...stackFilterParams(currentAddress.value),
    ...(window && fixedRange(window)),
  });
}

interface ValueProps extends LabelProps {
  readonly entry: LabelValueTotal;
  readonly chart: SparklineProps;
}

function ValueButton({
  service: { filters },
  totals: { type, usage },
  label,
  entry,
  chart,
}: ValueProps): VNode {
  const filter = equals(label.name, entry.value);
  const isActive = hasFilter(filters, filter);
  const text = entry.value || NO_VALUE;
  const { color } = chart;
  const onClick = ({ shiftKey }: MouseEvent): void => {
    const next =
      isActive && !shiftKey
        ? removeFilter(filters, filter)
        : addFilter(filters, { ...filter, operator: shiftKey ? "!=" : "=" });
    hoveredSeries.set("");
    setParams({ q: formatFilters(next) });
  };
  const amount = type.isGauge
    ? type.formatShortLevel(entry.level)
    : formatShare(entry.level / (usage?.level || 1));
  return (
    <button
      class="label-value"
      aria-pressed={isActive}
      title={`${text}: ${type.formatLevel(entry.level)}${type.isGauge ? " per instance" : ""}\nClick to filter. Shift-click to exclude.`}
      onClick={onClick}
      onPointerEnter={() => hoveredSeries.set(color ? text : "")}
      onPointerLeave={() => hoveredSeries.set("")}
    >
      {color && <i class="swatch" style={{ background: color }} />}
      <span class="sr">{text}</span>
      <span class="cut" aria-hidden="true">
        {text.slice(0, -KEPT_SUFFIX_LENGTH)}
      </span>
      <span aria-hidden="true">{text.slice(-KEPT_SUFFIX_LENGTH)}</span>
      <Sparkline {...chart} />
      <small>{amount}</small>
    </button>
  );
}
