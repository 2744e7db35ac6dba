import { shortServiceName } from "@hearth/reports/text/names";
import { formatChange, plural } from "@hearth/reports/text/numbers";
import type { VNode } from "preact";

import { navigate } from "../address/router.ts";
import { Store, useStore } from "../browser/store.ts";
import type { LoadedOverview } from "./fetch-overview.ts";
import { serviceLink } from "./service-link.ts";
import { canCompare, heatOf, matchesSearch, sortRows } from "./service-rows.ts";

/** Services with a smaller share are too narrow to see, so they are drawn as one segment. */
const MIN_SHARE = 0.004;

/** The service whose table row is under the pointer. */
export const hoveredService = new Store("");

/**
 * Draws one bar in which each service's width is its share of the total. The bar is hidden from
 * keyboards and screen readers, because the table has the same numbers and links.
 */
export function ShareBar({
  overview: { rows, type },
  search,
}: {
  readonly overview: LoadedOverview;
  readonly search: string;
}): VNode {
  const hovered = useStore(hoveredService);
  const total = rows.reduce((sum, row) => sum + row.level, 0);
  const { wide = [], narrow = [] } = Object.groupBy(
    sortRows(rows, "level").filter(({ level }) => level > 0),
    (row) => (row.level / total < MIN_SHARE ? "narrow" : "wide"),
  );
  return (
    <div aria-hidden="true">
      <div class="share-bar">
        {wide.map((row) => (
          <div
            key={row.serviceName}
            class={row.serviceName === hovered ? "hovered" : undefined}
            title={`${row.serviceName}: ${type.formatLevel(row.level)}`}
            style={{ width: `${(row.level / total) * 100}%`, background: heatColor(heatOf(row)) }}
            data-dimmed={!matchesSearch(row, search) || undefined}
            onClick={() => navigate(serviceLink(row))}
          >
            <b>{shortServiceName(row.serviceName)}</b>
            <small>
              {type.formatShortLevel(row.level)}
              {heatOf(row) !== 0 && row.events.every((event) => event.type === "spike") && (
                <span>{formatChange(row.periodChange ?? 0)}</span>
              )}
            </small>
          </div>
        ))}
        {narrow.length > 0 && (
          <div class="grow">
            <small>{plural(narrow.length, "small service")}</small>
          </div>
        )}
      </div>
      <div class="share-legend">
        {canCompare(rows) && (
          <>
            Less than before
            <i style={{ background: `linear-gradient(90deg, ${[-1, 0, 1].map(heatColor).join()})` }} />
            More than before
            <span class="hide-phone">·</span>
          </>
        )}
        <span class="hide-phone">Width shows each service’s share</span>
      </div>
    </div>
  );
}

function heatColor(heat: number): string {
  const percent = heat === 0 ? 0 : 10 + 90 * Math.abs(heat);
  return `color-mix(in oklab, var(${heat > 0 ? "--hottest" : "--coldest"}) ${percent}%, var(--bar))`;
}
