import { formatFilters, type Filter } from "@hearth/reports/text/filters";
import { profileType, typeParam } from "@hearth/reports/text/profile-types";
import { fixedRange, type TimeRange } from "@hearth/reports/text/time-range";
import { formatRange, formatTime } from "@hearth/reports/text/times";
import { DAY_MS } from "@hearth/runtime/time-units";
import type { VNode } from "preact";

import { linkTo } from "../address/router.ts";
import { analysisService } from "../api/client.ts";
import { useConfig } from "../api/config.ts";
import { useQuery } from "../api/use-query.ts";
import { EmptyState, Pane } from "../controls/pane.tsx";
import { idNoun } from "../selection/sample-ids.ts";
import { useNow, useTimeRange } from "../time/use-time-range.ts";
import { spanParts, type SpanPart } from "./listed-profiles.ts";
import "./span-search.css";

const MAX_PROFILES = 1000;
/** A link to a span outside the page's time range shows this much time on either side of it. */
const MARGIN_MS = 15 * 60_000;

export interface SpanSearchProps {
  /** A filter on `span_id` or `trace_id`. */
  readonly id: Filter;
  /** Set by a view that has already found no samples in its own selection. */
  readonly isElsewhere?: boolean;
}

/** Finds the samples of a span or trace in all services, and links to them. */
export function SpanSearch({ id, isElsewhere }: SpanSearchProps): VNode {
  const range = useTimeRange();
  const nowMs = useNow();
  const lastDay = { fromMs: nowMs - Math.min(DAY_MS, useConfig().maxQueryLengthMs || DAY_MS), toMs: nowMs };
  // A pasted ID says nothing about its time, so the last day is searched if the range has nothing.
  const ranges = range.fromMs <= lastDay.fromMs && range.toMs >= nowMs ? [range] : [range, lastDay];
  const query = useQuery(["span", id, ranges], (signal) => findSpan(id, ranges, signal));
  const noun = idNoun(id);
  return (
    <Pane class="span-search fill" query={query}>
      {({ parts, isComplete }) =>
        parts.length === 0 ? (
          <EmptyState title={`No samples of this ${noun} in any service`}>
            <p>
              Hearth searched {ranges.map((each) => formatRange(each, nowMs)).join(", and ")}. For an older{" "}
              {noun}, change the time range.
            </p>
            <p>
              Samples have IDs only if your SDK links profiles to traces, and a short {noun} may end before a
              sample is taken.
            </p>
          </EmptyState>
        ) : (
          <section aria-label={`Samples of this ${noun}`}>
            <h2>
              {isElsewhere
                ? `This ${noun} has no samples in your selection, but it has some here`
                : `Samples of this ${noun}`}
            </h2>
            <table class="plain">
              <thead>
                <tr>
                  <th>Service</th>
                  <th>Profile type</th>
                  <th>Profile from</th>
                  <th class="num">Total</th>
                </tr>
              </thead>
              <tbody>
                {parts.map((part) => (
                  <tr key={`${part.typeId} ${part.service}`}>
                    <td>
                      <a class="link" href={linkToPart(part, id, range)}>
                        <b>{part.service}</b>
                      </a>{" "}
                      <span class="quiet">{part.spanNames.join(", ")}</span>
                    </td>
                    <td>{profileType(part.typeId).name}</td>
                    <td>{formatTime(part.firstMs, nowMs, true)}</td>
                    <td class="num">{profileType(part.typeId).formatTotal(part.total)}</td>
                  </tr>
                ))}
              </tbody>
            </table>
            {!isComplete && <p class="quiet">Only the {MAX_PROFILES} largest profiles are counted.</p>}
          </section>
        )
      }
    </Pane>
  );
}

/** Searches one range after another, until one has samples. */
async function findSpan(
  { name, value }: Filter,
  ranges: readonly TimeRange[],
  signal: AbortSignal,
): Promise<{ parts: SpanPart[]; isComplete: boolean }> {
  const filter = { [name === "span_id" ? "spanIds" : "traceIds"]: [value] };
  for (const { fromMs, toMs } of ranges) {
    const request = { start: fromMs, end: toMs, filter, maxProfiles: MAX_PROFILES };
    const { profiles = [], profileCount = 0 } = await analysisService("listProfiles", request, signal);
    if (profiles.length > 0)
      return { parts: spanParts(profiles), isComplete: profileCount <= profiles.length };
  }
  return { parts: [], isComplete: true };
}

function linkToPart({ service, typeId, firstMs, lastMs }: SpanPart, id: Filter, range: TimeRange): string {
  const isInRange = firstMs >= range.fromMs && lastMs < range.toMs;
  const times = !isInRange && fixedRange({ fromMs: firstMs - MARGIN_MS, toMs: lastMs + MARGIN_MS });
  return linkTo("service", { service, type: typeParam(typeId), q: formatFilters([id]), ...times });
}
