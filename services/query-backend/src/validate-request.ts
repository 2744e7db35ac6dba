import { blockMetaFromWire, selectedKinds } from "@hearth/block";
import {
  compileDeletion,
  conditionFromWire,
  deletionFromWire,
  deletionsOfBlock,
} from "@hearth/block/deletions";
import { InvalidArgumentError } from "@hearth/errors";
import { createMatchers, MAX_MATCHING_STEPS } from "@hearth/labels";
import {
  type InvokeRequest,
  type Query,
  type SampleSelector,
  TreeViewSchema,
} from "@hearth/proto/hearth/query/v1";
import { ResponseLimit } from "@hearth/runtime";
import { MAX_MATCH_BITS } from "./leaf/select/stack-matcher.ts";
import { type LeafQuery, type LeafRequest, selectorOf } from "./leaf/leaf-request.ts";

/**
 * Validates the request for a leaf (one backend's share of a query), and compiles its matchers and
 * deletions.
 *
 * @throws {InvalidArgumentError} if a field is invalid.
 */
export function leafRequestFromWire(wire: InvokeRequest): LeafRequest {
  if (wire.tenants.length === 0) throw new InvalidArgumentError("no tenant provided");
  if (wire.queries.length === 0) throw new InvalidArgumentError("no query provided");
  return {
    ...wire,
    // With proration, a profile counts by the share of its duration that lies in the range. Its
    // timestamp may lie outside, so the proration has a wider range to read.
    startMs: Number(wire.proration?.readStartMs ?? wire.startTimeMs),
    // If `wholeEndMs` is set, the query must include every row within the final millisecond. We
    // signal this to the leaf by giving `endMs` a fractional part.
    endMs: Number(wire.proration?.readEndMs ?? wire.endTimeMs) + (wire.wholeEndMs ? 0.5 : 0),
    matchers: createMatchers(wire.matchers.map(conditionFromWire), MAX_MATCHING_STEPS.workerThread),
    kinds: selectedKinds(wire.matchers),
    queries: wire.queries.map(validateQuery),
    blocks: wire.blocks.map(blockMetaFromWire),
    deletions: deletionsOfBlock(
      wire.blockDeletions,
      wire.deletions.map((deletion) => compileDeletion(deletionFromWire(deletion))),
    ),
    responseLimit: new ResponseLimit(Number(wire.maxResponseBytes) || Infinity),
  };
}

function validateQuery({ query }: Query): LeafQuery {
  if (query.case === undefined)
    throw new InvalidArgumentError(
      "unknown query type: upgrade the query backends before the query frontends",
    );
  const { case: kind, value } = query;
  if ((kind === "timeSeries" || kind === "heatmap") && value.stepMs < 1n)
    throw new InvalidArgumentError(`step_ms must be at least 1: got ${value.stepMs}`);
  if (kind === "usage" && !(value.stepMs > 0))
    throw new InvalidArgumentError(`step_ms must be positive: got ${value.stepMs}`);
  if (kind === "aggregates" && value.stepMs < 0n)
    throw new InvalidArgumentError(`step_ms must not be negative: got ${value.stepMs}`);
  if (kind === "tree" && !(value.view in TreeViewSchema.value))
    throw new InvalidArgumentError(`unknown view of a tree: view=${value.view}`);
  const selector = selectorOf(query);
  if (selector) checkSelector(selector);
  // Each function takes one bit in a mask per stack trace. With `pairRules` (see `query.proto`), a
  // stack trace counts toward only one function, so there is no mask and no limit.
  if (kind === "timeSeries" && !value.pairRules) checkCount("functions", value.functions, MAX_MATCH_BITS);
  return query;
}

function checkSelector({ spanIds, traceIds, profileIds, withFunctions }: SampleSelector): void {
  checkIds("span id", spanIds, 8);
  checkIds("trace id", traceIds, 16);
  checkIds("profile id", profileIds, 16);
  // Each of `with_functions` takes one bit of the mask, and all `without_functions` share one more.
  checkCount("with_functions", withFunctions, MAX_MATCH_BITS - 1);
}

function checkCount(field: string, names: readonly string[], limit: number): void {
  if (names.length > limit)
    throw new InvalidArgumentError(`too many ${field}: count=${names.length} limit=${limit}`);
}

function checkIds(name: string, ids: readonly Uint8Array[], size: number): void {
  const bad = ids.find((id) => id.length !== size);
  if (bad) throw new InvalidArgumentError(`invalid ${name}: size_bytes=${bad.length} expected=${size}`);
}
