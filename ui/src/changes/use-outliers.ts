import type { OutlierReport } from "@hearth/findings";
import { scopeSelector } from "@hearth/reports/text/filtered-changes";
import { isEquivalentType } from "@hearth/reports/text/profile-types";

import { analysis } from "../api/client.ts";
import { useQuery, type Query } from "../api/use-query.ts";
import type { FindingScope } from "./use-changes.ts";

/** Loads the instances whose usage differs from their peers'. CPU views show heap outliers too. */
export function useOutliers(scope: Omit<FindingScope, "typeIds"> | undefined): Query<OutlierReport> {
  const { type, range, serviceName = "", filters = "" } = scope ?? {};
  const request = {
    labelSelector: scopeSelector({ serviceName, filters }),
    start: range?.fromMs,
    end: range?.toMs,
  };
  const query = useQuery(
    scope && ["outliers", request],
    (signal) => analysis("listOutliers", request, signal),
    { isBackground: true },
  );
  if (!query.data || !type || type.isCpu) return query;
  const outliers = query.data.outliers.filter(({ profileTypeId }) =>
    isEquivalentType(profileTypeId, type.id),
  );
  return { ...query, data: { ...query.data, outliers } };
}
