import { blindSpotOf } from "@hearth/findings/blind-spot";

import { differenceBlocks } from "./comparison.ts";
import { describePeriod } from "./period.ts";
import { paragraph, type Report, sentence, text, value } from "./report.ts";
import { type ServerSource, withMatchers } from "./sources/server-source.ts";
import { anyOf, formatFilters } from "./text/filters.ts";
import { formatWindow, type TimeRange } from "./text/time-range.ts";
import { splitStatement } from "./text/verdicts.ts";

/**
 * Explains a peak or a growing heap: how much it adds, on which instance or endpoint, and where in
 * the code.
 *
 * @param window - a part of the source's range. By default, the highest peak is explained.
 */
export async function reportPeak(
  source: ServerSource,
  { window, limit }: { readonly window?: TimeRange | undefined; readonly limit: number },
): Promise<Report> {
  const explanation = await source.server.analysis("explainPeak", {
    ...source.fields,
    ...(window && { windowStart: BigInt(window.fromMs), windowEnd: BigInt(window.toMs) }),
  });
  const { summary, labels, difference } = explanation;
  const [a, b] = [explanation.a, explanation.b].map(
    (side) => side && { fromMs: side.startMs, toMs: side.endMs },
  );
  const { headline, detail } = splitStatement(summary);
  const filters = labels.map(({ name, values, isSampleLabel }) =>
    isSampleLabel ? { name, operator: "!=" as const, value: "" } : anyOf(name, values),
  );
  const narrowed = withMatchers(source.name, formatFilters(filters));
  const blindSpot = blindSpotOf(source.type.id);
  return {
    blocks: [
      paragraph(source.caption),
      ...(a && b
        ? [paragraph(`A, the baseline: ${describePeriod(a)}`), paragraph(`B, the peak: ${describePeriod(b)}`)]
        : []),
      { ...paragraph(sentence(detail), difference ? "more" : "quiet"), headline: sentence(headline) },
      ...(filters.length > 0 ? [paragraph(text`The rows are those of ${value(narrowed)}.`, "quiet")] : []),
      ...(difference ? differenceBlocks(difference, source.type, limit) : []),
      ...(blindSpot ? [paragraph(blindSpot, "quiet")] : []),
    ],
    link: source.link({ window: formatWindow(b) }),
    suggestedFunction: difference?.hotspot?.functionName,
    suggestedSource: narrowed,
    data: { ...source.jsonFields, ...explanation },
  };
}
