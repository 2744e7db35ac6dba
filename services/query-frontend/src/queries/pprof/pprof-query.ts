import type { MessageInitShape } from "@bufbuild/protobuf";
import type { Report, SampleSelectorSchema } from "@hearth/proto/hearth/query/v1";
import type { GoPGO } from "@hearth/proto/types/v1";
import type { Encoding } from "@hearth/runtime";

import { SAMPLE_SECTIONS } from "../../execute/planned-blocks.ts";
import type { GoPgo } from "./go-pgo.ts";
import type { PprofHeader, PprofParts } from "./merge-pprof.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { type Matcher, NOT_STRIPPED, type ProfileType } from "../../request/selectors.ts";
import type { QueryRange } from "../../request/time-range.ts";

export interface PprofQuery {
  readonly range: QueryRange;
  readonly profileType: ProfileType;
  readonly matchers: readonly Matcher[];
  readonly selector: MessageInitShape<typeof SampleSelectorSchema>;
  /**
   * Options for Go's profile-guided optimization. When set, they determine how stacks are
   * shortened, and both `maxNodes` and the call site filter are ignored.
   */
  readonly goPgo: GoPGO | undefined;
  /** The maximum number of call tree nodes to keep, or 0 for no limit. */
  readonly maxNodes: number;
}

/**
 * Fetches all matching profiles and merges them into one encoded pprof profile. Profiles whose
 * stack traces were stripped by the tenant's sampling rules are excluded.
 */
export async function fetchPprof(
  frontend: QueryFrontend,
  query: PprofQuery,
  format: Encoding,
  call: QueryCall,
): Promise<Uint8Array> {
  const { columns, options } = await fetchColumns(frontend, query, call);
  return frontend.merger.run("pprof", { columns, options, format }, call);
}

export async function fetchColumns(
  frontend: QueryFrontend,
  query: PprofQuery,
  call: QueryCall,
): Promise<PprofParts> {
  const { range, profileType, matchers, selector, maxNodes, goPgo } = query;
  const reports = await frontend.executor.run(
    { tenants: call.tenants, range, matchers: [...matchers, NOT_STRIPPED], sections: SAMPLE_SECTIONS },
    // Ignore the call site filter for profile-guided optimization. A call site matches frames
    // starting from the root, but PGO keeps only the frames nearest the leaf.
    { case: "pprof", value: { selector: goPgo ? { ...selector, callSite: [] } : selector } },
    call,
  );
  const columns = columnsOf(reports);
  const header = pprofHeader(profileType, range);
  return { columns, options: { header, maxNodes, goPgo: goPgo && plainPgo(goPgo) } };
}

/** Returns the encoded profile columns of the reports that matched any series. */
export function columnsOf(reports: readonly Report[]): Uint8Array[] {
  return reports.flatMap(({ report }) =>
    report.case === "pprof" && report.value.columns.length > 0 ? [report.value.columns] : [],
  );
}

/**
 * Copies the options from the protobuf message into a plain object that can be sent to a worker
 * thread.
 */
function plainPgo({ keepLocations, aggregateCallees }: GoPGO): GoPgo {
  return { keepLocations, aggregateCallees };
}

function pprofHeader(type: ProfileType, range: QueryRange): PprofHeader {
  return {
    sampleType: type.sampleType,
    sampleUnit: type.sampleUnit,
    periodType: type.periodType,
    periodUnit: type.periodUnit,
    period: PERIODS.get(type.name) ?? 1n,
    timeNanos: BigInt(range.endMs) * 1_000_000n,
  };
}

/**
 * The sampling period to report for each profile name. Like Pyroscope, we return these fixed values
 * regardless of the period that was actually recorded.
 */
const PERIODS: ReadonlyMap<string, bigint> = new Map([
  ["process_cpu", 1_000_000_000n],
  ["memory", 524_288n],
]);
