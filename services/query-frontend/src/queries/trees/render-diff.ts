import { InvalidArgumentError } from "@hearth/errors";
import { briefQuote, formatProfileType } from "@hearth/labels";
import { allowedMaxNodes } from "@hearth/limits";

import { fetchTrees } from "./tree-query.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { profileSelectionOfQuery } from "../../request/selectors.ts";
import { queriedRange, type RequestedTimes } from "../../request/time-range.ts";
import { requestedMaxNodes } from "./render.ts";
import type { QueryParameters } from "../../http/query-parameters.ts";

/**
 * Handles `GET /pyroscope/render-diff`, which compares two flame graphs and returns the diff as
 * JSON.
 */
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
  const fetchSide = async (matchers: typeof left.matchers, times: RequestedTimes): Promise<Uint8Array[]> => {
    const range = queriedRange(times, limits, nowMs);
    // Fetch the trees untruncated, because a node that is small on one side of the diff may be
    // large on the other.
    return range ? fetchTrees(frontend, { range, matchers, selector: {}, maxNodes: 0 }, call) : [];
  };
  const [leftTrees, rightTrees] = await Promise.all([
    fetchSide(left.matchers, parameters.times(nowMs, { from: "leftFrom", until: "leftUntil" })),
    fetchSide(right.matchers, parameters.times(nowMs, { from: "rightFrom", until: "rightUntil" })),
  ]);
  const parts = { profileType: left.profileType, left: leftTrees, right: rightTrees, maxNodes };
  return frontend.merger.run("renderDiff", parts, call);
}
