import type { Outlier, OutlierReport } from "@hearth/findings";

import type { Fleet, FleetQuery } from "./fleet.ts";
import { paragraph, sentence, text, value, type Block } from "./report.ts";
import { rangeFields, type Server } from "./server.ts";
import { describeComparedTime, describeOutlier } from "./text/outliers.ts";
import { isEquivalentType } from "./text/profile-types.ts";
import type { TimeRange } from "./text/time-range.ts";

/** Fetches the instances that use far more than their peers, in the query's type if it has one. */
export async function fetchOutliers(
  server: Server,
  { range, type, selector: labelSelector = "{}" }: FleetQuery,
  services: Fleet["services"],
): Promise<OutlierReport> {
  const report = await server.analysis("listOutliers", { labelSelector, ...rangeFields(range) });
  const typeIds = new Map(
    services.map(({ serviceName, profileTypeId = "" }) => [serviceName, profileTypeId]),
  );
  const isWanted = ({ serviceName, profileTypeId }: Outlier): boolean =>
    typeIds.has(serviceName) && (!type || isEquivalentType(profileTypeId, typeIds.get(serviceName)!));
  return { ...report, outliers: report.outliers.filter(isWanted) };
}

/** Describes the first `limit` outliers, and says what is missing. */
export function outlierNotes(
  { outliers, comparedFromMs }: OutlierReport,
  { toMs }: TimeRange,
  limit: number,
): Block[] {
  const blocks = outliers.slice(0, limit).map((outlier): Block => {
    const { headline, detail } = describeOutlier(outlier, toMs);
    return { ...paragraph(detail), headline: text`${value(outlier.serviceName)}: ${sentence(headline)}` };
  });
  if (outliers.length > limit)
    blocks.push(paragraph(`${outliers.length - limit} more instances depart from their peers.`, "quiet"));
  if (comparedFromMs > 0) blocks.push(paragraph(describeComparedTime(comparedFromMs, toMs), "quiet"));
  return blocks;
}
