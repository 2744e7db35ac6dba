import { create, fromBinary } from "@bufbuild/protobuf";
import { InvalidArgumentError } from "@hearth/errors";
import { normalizeBuildId } from "@hearth/object-store";
import { MatchType } from "@hearth/proto/hearth/metastore/v1";
import {
  DebugInfoState,
  IndexState,
  ListUnsymbolizedBinariesResponseSchema,
  type ListUnsymbolizedBinariesResponse,
  type UnsymbolizedBinary,
} from "@hearth/proto/hearth/v1";
import { mapAhead, throwIfAborted } from "@hearth/runtime";

import type { MergeCall } from "../../merge/merger.ts";
import { fetchStacks } from "./pprof-query.ts";
import type { QueryFrontend } from "../../query-frontend.ts";
import { profileSelection, SERVICE_NAME_LABEL } from "../../request/selectors.ts";
import { lastHour, queriedRange, type RequestedTimes } from "../../request/time-range.ts";

export interface BinariesRequest extends RequestedTimes {
  readonly serviceName: string;
  readonly profileTypeId: string;
  readonly includeNamed: boolean;
}

const CONCURRENT_LOOKUPS = 16;
const INDEX_STATES = {
  indexing: IndexState.INDEXING,
  names: IndexState.NAMES_ONLY,
  full: IndexState.FULL,
  failed: IndexState.FAILED,
} as const;

/**
 * Lists the binaries with unnamed frames in a service's profiles. Reading only the symbol tables
 * would be cheaper than merging the samples, but those tables also cover deleted profiles and
 * profiles outside the time range.
 */
export async function listUnsymbolizedBinaries(
  frontend: QueryFrontend,
  request: BinariesRequest,
  call: MergeCall,
): Promise<ListUnsymbolizedBinariesResponse> {
  const { tenants } = call;
  if (tenants.length !== 1) throw new InvalidArgumentError(`expected 1 tenant, got ${tenants.length}`);
  if (request.serviceName === "") throw new InvalidArgumentError("the name of the service is required");
  const ofType = request.profileTypeId ? profileSelection(request.profileTypeId, "{}").matchers : [];
  const nowMs = frontend.clock.nowMs();
  const times = request.start === 0n && request.end === 0n ? lastHour(nowMs) : request;
  const range = queriedRange(times, frontend.limitsFor(tenants), nowMs, call.warnings);
  if (!range) return create(ListUnsymbolizedBinariesResponseSchema);
  const matchers = [
    { name: SERVICE_NAME_LABEL, value: request.serviceName, type: MatchType.EQUAL },
    ...ofType,
  ];
  const shortening = { case: "binaries", value: true } as const;
  const task = {
    columns: await fetchStacks(frontend, { range, matchers, maxNodes: 0, shortening }, call),
    hasShares: ofType.length > 0,
    includesNamed: request.includeNamed,
  };
  const encoded = await frontend.merger.run("binaries", task, call);
  const response = fromBinary(ListUnsymbolizedBinariesResponseSchema, encoded);
  // A binary whose frames have names is listed only if its debug file was uploaded. Otherwise, the
  // names came from the profiler, and the binary never needed symbolizing.
  const binaries = (await withStates(frontend, response.binaries, call)).filter(
    ({ isNamed, debugInfo }) => !isNamed || debugInfo === DebugInfoState.UPLOADED,
  );
  return {
    ...response,
    binaries,
    totalCount: response.totalCount - response.binaries.length + binaries.length,
  };
}

/**
 * Adds to each binary whether its debug information has been uploaded. A query frontend may lack
 * access to the bucket. In that case, we return the list without these states and add a warning.
 */
async function withStates(
  { debugInfoState }: QueryFrontend,
  binaries: UnsymbolizedBinary[],
  { tenants: [tenant = ""], signal, warnings }: MergeCall,
): Promise<UnsymbolizedBinary[]> {
  const withState = async (binary: UnsymbolizedBinary): Promise<UnsymbolizedBinary> => {
    const buildId = normalizeBuildId(binary.buildId);
    if (buildId === undefined) return { ...binary, debugInfo: DebugInfoState.NO_BUILD_ID };
    const found = await debugInfoState({ tenant, buildId }, signal);
    if (found.state === "missing") return { ...binary, buildId, debugInfo: DebugInfoState.MISSING };
    const problem = (found.state !== "indexing" && found.problem) || "";
    return {
      ...binary,
      buildId,
      debugInfo: DebugInfoState.UPLOADED,
      index: INDEX_STATES[found.state],
      problem,
    };
  };
  try {
    return await Array.fromAsync(mapAhead(binaries, CONCURRENT_LOOKUPS, withState));
  } catch {
    throwIfAborted(signal);
    warnings.add(
      "cannot tell which debug information was uploaded: the query frontend cannot read the bucket",
    );
    return binaries;
  }
}
