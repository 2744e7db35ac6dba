import { InvalidArgumentError } from "@hearth/errors";
import { briefQuote, formatProfileType } from "@hearth/labels";
import { allowedMaxNodes } from "@hearth/limits";

import { fetchDiffTrees } from "./tree-query.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { profileSelectionOfQuery } from "../../request/selectors.ts";
import { queriedRange } from "../../request/time-range.ts";
import { requestedMaxNodes } from "./render.ts";
import type { QueryParameters } from "../../request/query-parameters.ts";

/** Handles `GET /pyroscope/render-diff`, which returns the diff of two flame graphs as JSON. */
export async function renderDiff(
  frontend: QueryFrontend,
  parameters: QueryParameters,
  call: QueryCall,
): Promise<Uint8Array> {
  const nowMs = frontend.clock.nowMs();
  const left = profileSelectionOfQuery(parameters.get("leftQuery"), "leftQuery");
  const right = profileSelectionOfQuery(parameters.get("rightQuery"), "rightQuery");
  if (formatProfileType(left.profileType) !== formatProfileType(right.profileType)) {
    throw new InvalidArgumentError(
      `profile types must match: leftQuery=${briefQuote(formatProfileType(left.profileType))} ` +
        `rightQuery=${briefQuote(formatProfileType(right.profileType))}`,
    );
  }
  parameters.accept("format", "json");
  const limits = frontend.limitsFor(call.tenants);
  const maxNodes = allowedMaxNodes(requestedMaxNodes(parameters), limits);
  const rangeOf = (from: string, until: string) =>
    queriedRange(parameters.times(nowMs, { from, until }), limits, nowMs, call.warnings);
  const sides = [
    { range: rangeOf("leftFrom", "leftUntil"), matchers: left.matchers },
    { range: rangeOf("rightFrom", "rightUntil"), matchers: right.matchers },
  ] as const;
  const trees = await fetchDiffTrees(frontend, { sides, maxNodes }, call);
  const parts = { profileType: left.profileType, ...trees, maxNodes };
  return frontend.merger.run("renderDiff", parts, call);
}
