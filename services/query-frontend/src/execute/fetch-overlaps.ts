import { EBPF } from "@hearth/labels/identity";

import { MatchType } from "@hearth/proto/hearth/metastore/v1";
import type { Report } from "@hearth/proto/hearth/query/v1";

import type { QueryContext } from "../answer-warnings.ts";
import { TIME_SERIES_SECTIONS } from "../plan/planned-blocks.ts";
import { type Matcher, PROFILE_TYPE_LABEL } from "../request/selectors.ts";
import type { QueryScope } from "../plan/query-scope.ts";
import type { Overlap } from "../merge/overlaps/find-overlaps.ts";
import { OVERLAP_GROUPS } from "../merge/overlaps/match-recorders.ts";

type Selection = Pick<QueryScope, "tenants" | "range" | "matchers">;

export interface OverlapDeps {
  readonly merger: {
    overlaps(
      reports: Record<keyof typeof OVERLAP_GROUPS, Uint8Array[]>,
      call: QueryContext & Pick<Selection, "tenants">,
    ): Promise<Overlap[]>;
  };
  readonly read: (
    scope: QueryScope,
    query: { case: "usage"; value: { stepMs: number; groupBy: string[]; asRecordings: true } },
  ) => Promise<Report[]>;
}

/** A short range may fall between two profiles of the other source, so we look a little further. */
const SEARCH_MARGIN_MS = 60_000;
/** The Node.js SDK has a period type of its own, so CPU time is more than one profile type. */
const CPU_TIME: Matcher = {
  name: PROFILE_TYPE_LABEL,
  type: MatchType.REGEX,
  value: "process_cpu:cpu:nanoseconds:.*",
};

/** Finds the selected eBPF profiles that other selected profiles repeat. It reads no samples. */
export async function fetchOverlaps(
  { tenants, range, matchers }: Selection,
  context: QueryContext,
  { merger, read }: OverlapDeps,
): Promise<Overlap[]> {
  const [startMs, endMs] = [Math.max(0, range.startMs - SEARCH_MARGIN_MS), range.endMs + SEARCH_MARGIN_MS];
  const programs = matchers.filter(({ name }) => name !== PROFILE_TYPE_LABEL && name !== "__name__");
  const usageOf = async (source: keyof typeof OVERLAP_GROUPS): Promise<Uint8Array[]> => {
    const ofSource = { ...EBPF, type: source === "ebpf" ? MatchType.EQUAL : MatchType.NOT_EQUAL };
    const scope = { tenants, range: { startMs, endMs }, matchers: [...programs, CPU_TIME, ofSource] };
    const groupBy = [...OVERLAP_GROUPS[source]];
    const reports = await read(
      { ...scope, sections: TIME_SERIES_SECTIONS, wholeSums: true },
      { case: "usage", value: { stepMs: endMs + 1 - startMs, groupBy, asRecordings: true } },
    );
    return reports.flatMap(({ report }) => (report.case === "usage" ? [report.value] : []));
  };
  // The metastore knows if there is no other source, so this usually reads nothing.
  const preferred = await usageOf("preferred");
  if (preferred.length === 0) return [];
  return merger.overlaps({ preferred, ebpf: await usageOf("ebpf") }, { ...context, tenants });
}
