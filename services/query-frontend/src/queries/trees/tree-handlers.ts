import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { InvalidArgumentError } from "@hearth/errors";
import { allowedMaxNodes, allowedProfileMaxNodes } from "@hearth/limits";
import { ProfileSchema } from "@hearth/proto/google/v1";
import {
  type DiffRequest,
  type DiffResponseSchema,
  type FlameGraph,
  FlameGraphDiffSchema,
  FlameGraphSchema,
  ProfileFormat,
  type SelectMergeStacktracesRequest,
  SelectMergeStacktracesRequestSchema,
  type SelectMergeStacktracesResponseSchema,
} from "@hearth/proto/querier/v1";
import { preEncodedResponse } from "@hearth/rpc";
import { type Clock, type Encoding, TimeSlicer } from "@hearth/runtime";

import { allowedRange, type QueryCall, type QueryFrontend } from "../../query-frontend.ts";
import { sampleSelector } from "../../request/sample-selector.ts";
import { parseProfileType, profileSelection } from "../../request/selectors.ts";
import { queriedRange } from "../../request/time-range.ts";
import { fetchDot, fetchPprof } from "../pprof/pprof-query.ts";
import { fetchDiffTrees, fetchFlameGraph, fetchTrees, type TreeQuery } from "./tree-query.ts";

type Response = MessageInitShape<typeof SelectMergeStacktracesResponseSchema>;

/** Returns all matching profiles as one call tree, by default in the format of a flame graph. */
export async function selectMergeStacktraces(
  frontend: QueryFrontend,
  request: SelectMergeStacktracesRequest,
  call: QueryCall,
): Promise<Response> {
  switch (request.format) {
    case ProfileFormat.DOT:
      return dotResponse(frontend, request, call);
    case ProfileFormat.PPROF:
      return profileResponse(frontend, request, call);
    default:
      return selectStacks(frontend, request, call);
  }
}

/** Fields shared by all requests for a call tree. */
export type TreeRequest = Pick<
  SelectMergeStacktracesRequest,
  "start" | "end" | "profileTypeID" | "labelSelector" | "maxNodes"
> &
  Partial<
    Pick<
      SelectMergeStacktracesRequest,
      "spanSelector" | "traceIdSelector" | "profileIdSelector" | "stackTraceSelector"
    >
  >;

/**
 * Returns a call tree or a flame graph. This also serves `SelectMergeSpanProfile`, which older
 * clients call instead of passing span IDs to `SelectMergeStacktraces`.
 */
export async function selectStacks(
  frontend: QueryFrontend,
  request: TreeRequest & { readonly format: ProfileFormat },
  call: QueryCall,
): Promise<{ tree?: Uint8Array; flamegraph?: FlameGraph }> {
  const query = treeQuery(frontend, request, call);
  if (!query) return {};
  if (request.format === ProfileFormat.TREE) {
    const trees = await fetchTrees(frontend, query, call);
    const tree = await frontend.merger.run("tree", { trees, maxNodes: query.maxNodes }, call);
    return treeResponse(tree, call, frontend.clock);
  }
  const draw = (format: Encoding): Promise<Uint8Array> => fetchFlameGraph(frontend, query, format, call);
  return { flamegraph: await preEncodedResponse(FlameGraphSchema, call, draw, FLAME_GRAPH_WRAPPER) };
}

/**
 * Validates a request for a call tree and converts it to a {@link TreeQuery}.
 *
 * @returns undefined if the whole range is older than the tenant's lookback limit.
 * @throws {InvalidArgumentError} if the request is invalid.
 */
export function treeQuery(
  frontend: QueryFrontend,
  request: TreeRequest,
  call: QueryCall,
): TreeQuery | undefined {
  checkSelectors(request);
  const limits = frontend.limitsFor(call.tenants);
  const range = queriedRange(request, limits, frontend.clock.nowMs(), call.warnings);
  if (!range) return undefined;
  const maxNodes = allowedMaxNodes(request.maxNodes, limits);
  const { matchers } = profileSelection(request.profileTypeID, request.labelSelector);
  return { range, matchers, maxNodes, selector: sampleSelector(request) };
}

async function profileResponse(
  frontend: QueryFrontend,
  request: SelectMergeStacktracesRequest,
  call: QueryCall,
): Promise<Response> {
  checkSelectors(request);
  const limits = frontend.limitsFor(call.tenants);
  const range = queriedRange(request, limits, frontend.clock.nowMs(), call.warnings);
  if (!range) return {};
  const query = {
    range,
    maxNodes: allowedProfileMaxNodes(request.maxNodes, limits),
    ...profileSelection(request.profileTypeID, request.labelSelector),
    selector: sampleSelector(request),
    goPgo: request.stackTraceSelector?.goPgo,
  };
  const profile = await preEncodedResponse(
    ProfileSchema,
    call,
    (format) => fetchPprof(frontend, query, format, call),
    ['{"pprof":{"profile":', "}}"],
  );
  return { pprof: { profile } };
}

async function dotResponse(
  frontend: QueryFrontend,
  request: SelectMergeStacktracesRequest,
  call: QueryCall,
): Promise<Response> {
  checkSelectors(request);
  const range = allowedRange(frontend, request, call);
  if (!range) return {};
  const selection = profileSelection(request.profileTypeID, request.labelSelector);
  const query = {
    range,
    ...selection,
    selector: sampleSelector(request),
    maxNodes: Number(request.maxNodes ?? 0n),
  };
  return { dot: await fetchDot(frontend, query, call) };
}

function checkSelectors({ spanSelector = [], traceIdSelector = [] }: TreeRequest): void {
  if (spanSelector.length > 0 && traceIdSelector.length > 0) {
    throw new InvalidArgumentError(
      "span_selector and trace_id_selector cannot be combined: send one of them",
    );
  }
}

/**
 * Runs two tree queries and returns a flame graph that compares them. The node limit applies to the
 * combined graph.
 */
export async function diff(
  frontend: QueryFrontend,
  request: DiffRequest,
  call: QueryCall,
): Promise<MessageInitShape<typeof DiffResponseSchema>> {
  const left = request.left ?? create(SelectMergeStacktracesRequestSchema);
  const right = request.right ?? create(SelectMergeStacktracesRequestSchema);
  const maxNodes = allowedMaxNodes(larger(left.maxNodes, right.maxNodes), frontend.limitsFor(call.tenants));
  parseProfileType(left.profileTypeID);
  parseProfileType(right.profileTypeID);
  // Validate both queries before fetching any data.
  const sides = [
    treeQuery(frontend, left, call) ?? TOO_OLD,
    treeQuery(frontend, right, call) ?? TOO_OLD,
  ] as const;
  const trees = await fetchDiffTrees(frontend, { sides, maxNodes }, call);
  const draw = (format: Encoding): Promise<Uint8Array> =>
    frontend.merger.run("diff", { ...trees, maxNodes, format }, call);
  return { flamegraph: await preEncodedResponse(FlameGraphDiffSchema, call, draw, FLAME_GRAPH_WRAPPER) };
}

/** Stands for a side whose time range is older than the lookback limit. */
const TOO_OLD = { range: undefined, matchers: [] };

function larger(a: bigint | undefined, b: bigint | undefined): bigint {
  const left = a ?? 0n;
  const right = b ?? 0n;
  return left > right ? left : right;
}

/** The JSON text before and after an encoded flame graph or diff in the complete response. */
const FLAME_GRAPH_WRAPPER = ['{"flamegraph":', "}"] as const;

/**
 * Builds the response for an encoded tree. For JSON clients we write the body ourselves, because
 * Connect's base64 encoder is fifty times slower than Node's.
 */
async function treeResponse(
  tree: Uint8Array,
  { responseForm }: QueryCall,
  clock: Clock,
): Promise<{ readonly tree?: Uint8Array }> {
  if (responseForm.type !== "json" || tree.length === 0) return { tree };
  const slicer = new TimeSlicer(clock);
  const bytes = Buffer.from(tree.buffer, tree.byteOffset, tree.length);
  const json = Buffer.allocUnsafe('{"tree":""}'.length + 4 * Math.ceil(tree.length / 3));
  let end = json.write('{"tree":"');
  for (let at = 0; at < bytes.length; at += BASE64_SLICE_BYTES) {
    await slicer.yieldIfDue();
    end += json.write(bytes.toString("base64", at, at + BASE64_SLICE_BYTES), end, "latin1");
  }
  json.write('"}', end);
  responseForm.write(json);
  return {};
}

/**
 * The number of bytes to base64-encode at a time. It must be a multiple of three, so that only the
 * last slice ends in padding.
 */
const BASE64_SLICE_BYTES = 3 * 2 ** 18;
