import {
  correctionsOf,
  describeMistake,
  doubtfulFilters,
  findMistakes,
} from "@hearth/reports/text/filter-mistakes";
import { formatFilters, hasFilter, type Filter } from "@hearth/reports/text/filters";
import { capitalize } from "@hearth/reports/text/names";
import type { TimeRange } from "@hearth/reports/text/time-range";
import type { VNode } from "preact";

import { linkWith } from "../address/router.ts";
import { labelLookup } from "../api/labels.ts";
import { useQuery } from "../api/use-query.ts";

export interface FilterMistakesProps {
  readonly service: string;
  readonly filters: readonly Filter[];
  readonly range: TimeRange;
  /** The URL parameter that holds the filters. */
  readonly param: "q" | "a" | "b";
  readonly hasProfiles: boolean;
}

/** Names the labels and values in filters that no profile has, and links to corrected filters. */
export function FilterMistakes({ service, filters, range, param, hasProfiles }: FilterMistakesProps): VNode {
  const doubtful = doubtfulFilters(filters, hasProfiles);
  // The page is right without this advice, so a failed check shows nothing.
  const { data, isLoading } = useQuery(
    ["filter mistakes", service, doubtful, range.fromMs, range.toMs],
    (signal) => findMistakes(service, doubtful, labelLookup(range, signal)),
    { isBackground: true },
  );
  const period = param === "q" ? "in this time range" : `in the time of ${param.toUpperCase()}`;
  const linkReplacing = (wrong: Filter, right: Filter): string =>
    linkWith({ [param]: formatFilters(filters.map((each) => (hasFilter([each], wrong) ? right : each))) });
  return (
    <div role="status">
      {!isLoading &&
        data?.map((mistake) => (
          <div class="filter-mistake">
            <p>{capitalize(describeMistake(mistake, period))}.</p>
            {correctionsOf(mistake).map((right) => (
              <a class="button" href={linkReplacing(mistake.filter, right)}>
                <span class="cut">Use {formatFilters([right])}</span>
              </a>
            ))}
          </div>
        ))}
    </div>
  );
}
