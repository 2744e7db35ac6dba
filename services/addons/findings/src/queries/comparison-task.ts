import { type JsonValue, toJson } from "@bufbuild/protobuf";
import { type SampleSelection, selectsIds, selectsSpans, TOTALS_DIVISOR_MS } from "@hearth/analysis/queries";
import { InvalidArgumentError } from "@hearth/errors";
import { VERSION_LABELS } from "@hearth/labels/identity";
import {
  type ComparedSelection,
  ComparedSelectionSchema,
  type CompareProfilesRequest,
} from "@hearth/proto/hearth/v1";

import type { FindingsCall } from "../findings-call.ts";
import type { ComparisonTask } from "../tasks/analysis-responses.ts";

/** Fetches the inputs of `CompareProfiles`. The query limits apply to each side separately. */
export async function fetchComparisonTask(
  request: CompareProfilesRequest,
  call: FindingsCall,
): Promise<ComparisonTask> {
  if (!request.a || !request.b) {
    throw new InvalidArgumentError(
      'a comparison needs two sides: set "a" and "b", each with labelSelector, start and end',
    );
  }
  const { profileTypeId, filter } = request;
  const asked = call.parseOptions(request.options);
  const a = call.parseSelection({ ...request.a, profileTypeId, filter });
  const b = call.parseSelection({ ...request.b, profileTypeId, filter });
  const options = { ...asked, prefixes: await call.fetchOwnCodePrefixes() };
  // A span has no rate, and both sides need the same unit.
  const levelsAreTotals = selectsSpans(a.selector) || selectsSpans(b.selector);
  // The rates of a version are based on the time in which it ran, not on the whole range.
  const divisorOf = async ({ range, matchers, selector }: SampleSelection) =>
    matchers.some(({ name = "" }) => VERSION_LABELS.includes(name)) || selectsIds(selector)
      ? undefined
      : (await call.fetchRateDuration(range)).divisorMs;
  const [inputs, ...divisorsMs] = await Promise.all([
    call.fetchComparison({ profileTypeId, a, b, options }),
    ...[a, b].map(async (side) => (levelsAreTotals ? TOTALS_DIVISOR_MS : await divisorOf(side))),
  ]);
  const selections = { a: selectionJson(request.a), b: selectionJson(request.b) };
  return {
    ...inputs,
    divisorsMs,
    levelsAreTotals,
    selections,
    options,
    isOtherCode: request.isOtherCode,
    isAgainstPeers: request.isAgainstPeers,
    labelSelector: request.b.labelSelector,
  };
}

function selectionJson(selection: ComparedSelection): JsonValue {
  return toJson(ComparedSelectionSchema, selection);
}
