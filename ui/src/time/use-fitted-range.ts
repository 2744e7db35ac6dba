import type { LabelTotalsReport } from "@hearth/analysis";
import type { Filter } from "@hearth/reports/text/filters";
import { useLayoutEffect } from "preact/hooks";

import { useAddress } from "../address/router.ts";
import { useConfig } from "../api/config.ts";
import type { Query } from "../api/use-query.ts";
import { useTimeRange, youngService } from "./use-time-range.ts";

/** A shorter range loads the page again, which is not worth it for a smaller empty share. */
const MIN_EMPTY_SHARE = 0.1;

/**
 * Shortens the default range if the page's service has profiles only in its later part. Filters
 * never do that, or each click on a new pod would change the range.
 */
export function useFittedRange(
  { data, isLoading }: Pick<Query<LabelTotalsReport>, "data" | "isLoading">,
  filters: readonly Filter[],
): void {
  const { get } = useAddress();
  const { tenant } = useConfig();
  const { fromMs, toMs } = useTimeRange();
  const firstMs = Math.min(...(data?.profileTypes ?? []).map((usage) => usage.firstMs));
  const isDefault = !get("from") && !get("to") && filters.length === 0;
  const isYoung = firstMs < toMs && firstMs - fromMs > MIN_EMPTY_SHARE * (toMs - fromMs);
  useLayoutEffect(() => {
    if (isDefault && isYoung && !isLoading) youngService.set({ tenant, name: get("service"), firstMs });
  }, [data, isLoading]);
}
