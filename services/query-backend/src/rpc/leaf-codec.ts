import { create, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import type { PairRules } from "@hearth/analysis";
import { blockMetaFromWire } from "@hearth/block";
import {
  compileDeletion,
  conditionFromWire,
  deletionFromWire,
  deletionsOfBlock,
} from "@hearth/block/deletions";
import { assertNever, InvalidArgumentError } from "@hearth/errors";
import { createMatchers, MatchingLimit } from "@hearth/labels";
import { encodeLabelSets } from "@hearth/labels/sets";
import {
  InvokeResponseSchema,
  AllowedOmissions,
  ProfilesReportSchema,
  ReportSchema,
  SeriesReportSchema,
  TreeView,
  UsageReportSchema,
  type CellsQuery as WireCellsQuery,
  type InvokeRequest,
  type InvokeResponse,
  type Query,
  type SampleSelector as WireSelector,
  type TreeQuery as WireTreeQuery,
  type UsageQuery as WireUsageQuery,
} from "@hearth/proto/hearth/query/v1";
import type { ResponseLimit } from "@hearth/runtime";
import type { LeafAnswer } from "../execute-leaf.ts";
import { MAX_MARKED_GROUPS } from "../leaf/select/function-marks.ts";
import type {
  LeafQuery,
  LeafReport,
  LeafRequest,
  ProfilesReport,
  SampleSelector,
  TreeQuery,
  UsageReport,
} from "../leaf/leaf-request.ts";
import { encodeTimeSeries } from "../queries/time-series/encode-time-series.ts";

/**
 * Validates a protobuf request and converts it to a {@link LeafRequest}.
 *
 * @throws {InvalidArgumentError} if a field is invalid.
 */
export function leafRequestFromWire(wire: InvokeRequest): LeafRequest {
  if (wire.tenants.length === 0) throw new InvalidArgumentError("no tenant provided");
  if (wire.queries.length === 0) throw new InvalidArgumentError("no query provided");
  return {
    tenants: wire.tenants,
    startMs: Number(wire.weighting?.readStartMs ?? wire.startTimeMs),
    // If `wholeEndMs` is set, the query must include every row within the final millisecond. We
    // signal this to the leaf by giving `endMs` a fractional part.
    endMs: Number(wire.weighting?.readEndMs ?? wire.endTimeMs) + (wire.wholeEndMs ? 0.5 : 0),
    matchers: createMatchers(wire.matchers.map(conditionFromWire), MatchingLimit.workerThread),
    queries: wire.queries.map(queryFromWire),
    blocks: wire.blocks.map(blockMetaFromWire),
    downsampling: wire.downsampling,
    weighting: wire.weighting,
    omit: ALLOWED_OMISSIONS[wire.allowedOmissions] ?? "nothing",
    deletions: deletionsOfBlock(
      wire.blockDeletions,
      wire.deletions.map((deletion) => compileDeletion(deletionFromWire(deletion))),
    ),
  };
}

const ALLOWED_OMISSIONS: Readonly<Record<AllowedOmissions, LeafRequest["omit"]>> = {
  [AllowedOmissions.NONE]: "nothing",
  [AllowedOmissions.DAMAGED]: "damaged",
  [AllowedOmissions.DAMAGED_OR_MISSING]: "damaged-or-missing",
};

/**
 * Converts a leaf's result to a protobuf response.
 *
 * @param answer.reports - one report per query, in the same order as the queries.
 * @throws {InvalidArgumentError} if a report exceeds `limit`.
 */
export function leafResponseToWire(
  { reports, usage, omissions, unusableRollups }: LeafAnswer,
  limit: ResponseLimit,
): InvokeResponse {
  // Reports with stacks are exempt, because they hold each name once and are truncated later.
  // Series and time series are checked while they are encoded.
  const exempt = new Set(["tree", "pprof", "cells", "series", "timeSeries", "survey"]);
  limit.checkValue(
    reports.filter(({ type }) => !exempt.has(type)),
    "binary",
  );
  return create(InvokeResponseSchema, {
    reports: reports.map((report) => create(ReportSchema, reportToWire(report, limit))),
    usage: {
      ...usage,
      fetchedBytes: BigInt(usage.fetchedBytes),
      profileCount: BigInt(usage.profileCount),
      sampleCount: BigInt(usage.sampleCount),
    },
    omissions: [...omissions],
    unusableRollups,
  });
}

function queryFromWire({ query }: Query): LeafQuery {
  switch (query.case) {
    case "labelNames":
    case "survey":
      return { type: query.case };
    case "labelValues":
      return { type: "labelValues", name: query.value.name };
    case "series":
      return { type: "series", labelNames: query.value.labelNames };
    case "timeSeries":
      return {
        type: "timeSeries",
        ...groupingFromWire(query.value),
        maxSeries: query.value.maxSeries,
        sumsOnly: query.value.sumsOnly,
        callSite: query.value.callSite,
        frameFilter: query.value.frameFilter,
        exemplars: query.value.exemplars && (query.value.spanExemplars ? "span" : "profile"),
        ...(query.value.selector && { selector: selectorFromWire(query.value.selector) }),
        functions: checkCount(
          "functions",
          query.value.functions,
          query.value.pairRules ? Infinity : MAX_MARKED_GROUPS,
        ),
        rules: query.value.pairRules ? rulesFromWire(query.value.pairRules) : undefined,
      };
    case "heatmap":
      return {
        type: "heatmap",
        ...groupingFromWire(query.value),
        kind: query.value.spans ? "span" : "profile",
        exemplars: query.value.exemplars,
        lowerBounds: query.value.lowerBounds,
      };
    case "tree":
      return treeQueryFromWire(query.value);
    case "usage":
      return usageQueryFromWire(query.value);
    case "profiles": {
      const { selector, maxProfiles } = query.value;
      return { type: "profiles", selector: selectorFromWire(selector), maxProfiles };
    }
    case "pprof":
      return { ...query.value, type: "pprof", selector: selectorFromWire(query.value.selector) };
    case "lines":
      return { ...query.value, type: "lines", selector: selectorFromWire(query.value.selector) };
    case "cells":
      return cellsQueryFromWire(query.value);
    case undefined:
    default:
      throw new InvalidArgumentError(
        "unknown query type: upgrade the query backends before the query frontends",
      );
  }
}

const VIEWS: Readonly<Record<TreeView, NonNullable<TreeQuery["view"]>>> = {
  [TreeView.NAMES]: "names",
  [TreeView.NAMED]: "named",
  [TreeView.FRAMES]: "frames",
  [TreeView.FUNCTIONS]: "functions",
  [TreeView.CALLEES]: "callees",
  [TreeView.CALLERS]: "callers",
  [TreeView.NONE]: "none",
};

function treeQueryFromWire(wire: WireTreeQuery): TreeQuery {
  const { path, reportNodes, pins, byService, totals } = wire;
  const view = VIEWS[wire.view];
  if (!view) throw new InvalidArgumentError(`unknown view of a tree: view=${wire.view}`);
  const rules = Object.entries(totals?.pairRules ?? {}).map(
    ([service, json]) => [service, rulesFromWire(json)] as const,
  );
  return {
    type: "tree",
    selector: selectorFromWire(wire.selector),
    view,
    path,
    maxNodes: Math.max(0, Number(wire.maxNodes)),
    reportNodes,
    pins,
    byService,
    totals: totals && { ...totals, rules: new Map(rules) },
  };
}

function rulesFromWire(json: string): PairRules {
  return JSON.parse(json) as PairRules;
}

function usageQueryFromWire(wire: WireUsageQuery): LeafQuery {
  const { startMs, stepMs, stepCount, groupBy, talliedType, asRecordings, byInstance } = wire;
  if (!(stepMs > 0)) throw new InvalidArgumentError(`step_ms must be positive: got ${stepMs}`);
  const selector = selectorFromWire(wire.selector);
  return {
    type: "usage",
    grid: { startMs, stepMs, stepCount },
    groupBy,
    talliedType,
    asRecordings,
    byInstance,
    selector,
  };
}

function cellsQueryFromWire(wire: WireCellsQuery): LeafQuery {
  if (wire.stepMs < 0n) throw new InvalidArgumentError(`step_ms must not be negative: got ${wire.stepMs}`);
  return { ...wire, type: "cells", selector: selectorFromWire(wire.selector), stepMs: Number(wire.stepMs) };
}

function groupingFromWire(wire: { originMs: bigint; stepMs: bigint; groupBy: string[] }) {
  if (wire.stepMs < 1n) throw new InvalidArgumentError(`step_ms must be at least 1: got ${wire.stepMs}`);
  return { originMs: Number(wire.originMs), stepMs: Number(wire.stepMs), groupBy: wire.groupBy };
}

function selectorFromWire(wire: WireSelector | undefined): SampleSelector {
  return {
    spanIds: checkIds("span id", wire?.spanIds ?? [], 8),
    traceIds: checkIds("trace id", wire?.traceIds ?? [], 16),
    profileIds: checkIds("profile id", wire?.profileIds ?? [], 16),
    callSite: wire?.callSite ?? [],
    // The unwanted functions share the last group.
    withFunctions: checkCount("with_functions", wire?.withFunctions ?? [], MAX_MARKED_GROUPS - 1),
    withoutFunctions: wire?.withoutFunctions ?? [],
    idsInLabels: wire?.idsInLabels ?? false,
    frameFilter: wire?.frameFilter,
  };
}

function checkCount(field: string, names: readonly string[], limit: number): readonly string[] {
  if (names.length <= limit) return names;
  throw new InvalidArgumentError(`too many ${field}: count=${names.length} limit=${limit}`);
}

function checkIds(name: string, ids: readonly Uint8Array[], size: number): readonly Uint8Array[] {
  const bad = ids.find((id) => id.length !== size);
  if (bad) throw new InvalidArgumentError(`invalid ${name}: size_bytes=${bad.length} expected=${size}`);
  return ids;
}

function reportToWire(report: LeafReport, limit: ResponseLimit): MessageInitShape<typeof ReportSchema> {
  switch (report.type) {
    case "labelNames":
      return {
        report: { case: "labelNames", value: { names: [...report.names], byBlock: [...report.byBlock] } },
      };
    case "labelValues":
      return {
        report: { case: "labelValues", value: { values: [...report.values], byBlock: [...report.byBlock] } },
      };
    case "series": {
      const field = SeriesReportSchema.field.labelSets.number;
      return { report: { case: "series", value: encodeLabelSets(report.labelSets, field, limit.check) } };
    }
    case "timeSeries":
      return { report: { case: "timeSeries", value: encodeTimeSeries(report.series, limit) } };
    case "survey":
      return { report: { case: "survey", value: report.survey } };
    case "valueRange":
      return { report: { case: "valueRange", value: { min: report.min, max: report.max } } };
    case "tree":
      return { report: { case: "tree", value: report } };
    case "usage":
      return { report: { case: "usage", value: encodeUsage(report.usage) } };
    case "profiles":
      return { report: { case: "profiles", value: encodeProfiles(report) } };
    case "pprof":
      return { report: { case: "pprof", value: report } };
    case "lines":
      return { report: { case: "lines", value: new TextEncoder().encode(JSON.stringify(report.groups)) } };
    case "cells":
      return {
        report: {
          case: "cells",
          value: { ...report.cells, optionalValues: [...report.cells.optionalValues] },
        },
      };
    default:
      return assertNever(report);
  }
}

function encodeUsage({ groups, tallies, valueCount, recordings = [] }: UsageReport): Uint8Array<ArrayBuffer> {
  const report = create(UsageReportSchema, {
    groups: groups.map((group) => ({ ...group, sums: [...group.sums], counts: [...group.counts] })),
    tallies: [...tallies],
    valueCount,
    recordings,
  });
  return toBinary(UsageReportSchema, report);
}

function encodeProfiles({ profiles, profileCount }: ProfilesReport): Uint8Array<ArrayBuffer> {
  const report = create(ProfilesReportSchema, {
    profiles: profiles.map((profile) => ({ ...profile, labels: [...profile.labels] })),
    profileCount,
  });
  return toBinary(ProfilesReportSchema, report);
}
