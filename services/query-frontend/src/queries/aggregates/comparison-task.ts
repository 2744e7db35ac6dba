import { type JsonValue, toJson } from "@bufbuild/protobuf";
import { VERSION_LABELS } from "@hearth/labels/identity";
import { InvalidArgumentError } from "@hearth/errors";
import {
  type ComparedSelection,
  ComparedSelectionSchema,
  type CompareProfilesRequest,
} from "@hearth/proto/hearth/v1";

import type { AnalysisTask } from "../../merge/analysis-task.ts";
import { selectsIds } from "../../plan/query-scope.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { optionsOf, type SampleSelection, selectionOf } from "../analysis-request.ts";
import { fetchOwnCodePrefixes } from "../functions/own-code-prefixes.ts";
import { fetchRateDuration } from "../usage/proration.ts";
import { fetchComparison } from "./comparison-query.ts";

/** Fetches the inputs of `CompareProfiles`. The query limits apply to each side separately. */
export async function fetchComparisonTask(
  frontend: QueryFrontend,
  request: CompareProfilesRequest,
  call: QueryCall,
): Promise<AnalysisTask> {
  if (!request.a || !request.b) {
    throw new InvalidArgumentError(
      'a comparison needs two sides: set "a" and "b", each with labelSelector, start and end',
    );
  }
  const { profileTypeId, filter } = request;
  const asked = optionsOf(frontend, call, request.options);
  const a = selectionOf(frontend, { ...request.a, profileTypeId, filter }, call);
  const b = selectionOf(frontend, { ...request.b, profileTypeId, filter }, call);
  const options = { ...asked, prefixes: await fetchOwnCodePrefixes(frontend, call) };
  // The rates of a version are based on the time in which it ran, not on the whole range.
  const divisorOf = async ({ range, matchers, selector }: SampleSelection) =>
    matchers.some(({ name = "" }) => VERSION_LABELS.includes(name)) || selectsIds(selector)
      ? undefined
      : (await fetchRateDuration(frontend, range, call)).divisorMs;
  const [inputs, ...divisorsMs] = await Promise.all([
    fetchComparison(frontend, { profileTypeId, a, b, options }, call),
    divisorOf(a),
    divisorOf(b),
  ]);
  const selections = { a: selectionJson(request.a), b: selectionJson(request.b) };
  return { type: "comparison", ...inputs, divisorsMs, selections, options, isOtherCode: request.isOtherCode };
}

function selectionJson(selection: ComparedSelection): JsonValue {
  return toJson(ComparedSelectionSchema, selection);
}
