import type { PeakExplanation } from "@hearth/findings";
import { addFilter, anyOf, formatFilters } from "@hearth/reports/text/filters";
import { formatWindow } from "@hearth/reports/text/time-range";
import { formatRange } from "@hearth/reports/text/times";
import { splitStatement } from "@hearth/reports/text/verdicts";
import type { VNode } from "preact";

import { linkWith } from "../address/router.ts";
import { Sentence, SourceLink } from "../changes/finding-text.tsx";
import { useNow } from "../time/use-time-range.ts";
import type { ServiceProps } from "./use-service.ts";

/** Explains the time window selected on the chart, or else the highest peak if it is unusual. */
export function PeakNotice({ service }: ServiceProps): VNode | null {
  const { data, error, isLoading, retry } = service.peak;
  if (data && !isLoading && (service.window || data.difference))
    return <Explanation service={service} peak={data} />;
  if (!service.window || !(isLoading || error)) return null;
  return (
    <div class="change-notice peak-notice" aria-busy={isLoading}>
      <p class="quiet">
        {error ? `This window cannot be explained: ${error.message}` : "Comparing with the time around it…"}
      </p>
      {error && (
        <button class="button" onClick={retry}>
          Try again
        </button>
      )}
    </div>
  );
}

function Explanation({ service, peak }: ServiceProps & { readonly peak: PeakExplanation }): VNode {
  const { summary, labels, difference } = peak;
  const nowMs = useNow();
  const { headline, detail } = splitStatement(summary);
  const [a, b] = [peak.a, peak.b].map((side) => side && { fromMs: side.startMs, toMs: side.endMs });
  const added = labels.map(({ name, values }) => anyOf(name, values));
  const narrowed = {
    q: formatFilters(added.reduce(addFilter, [...service.filters])),
    window: formatWindow(service.window ?? b),
  };
  const tone = difference && (difference.b > difference.a ? "more" : "less");
  return (
    <section class="change-notice peak-notice" aria-label="Explanation" data-tone={tone}>
      <p>
        <b>{headline}</b>{" "}
        {a && b && (
          <span class="quiet">
            {formatRange(b, nowMs)}, against {formatRange(a, nowMs)}
          </span>
        )}
        <br />
        <Sentence text={detail} />{" "}
        {difference?.hotspot && (
          <>
            {difference.hotspot.line > 0 && "See "}
            <SourceLink
              place={difference.hotspot}
              linkOf={(params) => linkWith({ ...narrowed, ...params })}
            />
          </>
        )}
      </p>
      {added.length > 0 && (
        <a class="button" href={linkWith(narrowed)} title={formatFilters(added)}>
          <span class="cut">Show only {labels.flatMap(({ values }) => values).join(", ")}</span>
        </a>
      )}
    </section>
  );
}
