import { isMessage, type Message } from "@bufbuild/protobuf";
import {
  AsyncQueryType,
  DiffRequestSchema,
  ProfileFormat,
  SelectMergeProfileRequestSchema,
  SelectMergeSpanProfileRequestSchema,
  type SelectMergeStacktracesRequest,
  SelectMergeStacktracesRequestSchema,
  SelectSeriesRequestSchema,
} from "@hearth/proto/querier/v1";

type StackFields = Pick<SelectMergeStacktracesRequest, "stackTraceSelector" | "maxNodes">;

/**
 * Lists the fields that a request sets and that we know, but that have no effect on its result.
 * Each entry is a field's path, followed by the reason in parentheses.
 */
export function unusedFields(request: Message): string[] {
  if (isMessage(request, SelectMergeStacktracesRequestSchema)) {
    // A poll for the result of an asynchronous query gets the warnings of that query.
    if (request.async?.requestId) return [];
    return request.format === ProfileFormat.PPROF ? overriddenByPgo(request) : unusedPgo(request);
  }
  if (isMessage(request, SelectMergeProfileRequestSchema)) return overriddenByPgo(request);
  if (isMessage(request, SelectSeriesRequestSchema)) return unusedPgo(request);
  if (isMessage(request, SelectMergeSpanProfileRequestSchema)) {
    const isUnsupported = request.format === ProfileFormat.DOT || request.format === ProfileFormat.PPROF;
    return isUnsupported ? ["format (only SelectMergeStacktraces has this format)"] : [];
  }
  if (!isMessage(request, DiffRequestSchema)) return [];
  return (["left", "right"] as const).flatMap((side) =>
    unusedInDiff(request[side]).map((text) => `${side}.${text}`),
  );
}

function unusedPgo({ stackTraceSelector }: Pick<StackFields, "stackTraceSelector">): string[] {
  return stackTraceSelector?.goPgo ? ["stack_trace_selector.go_pgo (it applies only to pprof output)"] : [];
}

function overriddenByPgo({ stackTraceSelector: selector, maxNodes = 0n }: StackFields): string[] {
  if (!selector?.goPgo) return [];
  return [
    ...(selector.callSite.length > 0 ? ["stack_trace_selector.call_site (go_pgo is set)"] : []),
    ...(maxNodes > 0n ? ["max_nodes (go_pgo is set)"] : []),
  ];
}

function unusedInDiff(side: SelectMergeStacktracesRequest | undefined): string[] {
  if (!side) return [];
  const isFlameGraph = side.format === ProfileFormat.UNSPECIFIED || side.format === ProfileFormat.FLAMEGRAPH;
  const isAsync = side.async?.type === AsyncQueryType.FORCE || Boolean(side.async?.requestId);
  return [
    ...(isFlameGraph ? [] : ["format (a diff is always a flame graph)"]),
    ...(isAsync ? ["async (a diff is always served at once)"] : []),
    ...unusedPgo(side),
  ];
}
