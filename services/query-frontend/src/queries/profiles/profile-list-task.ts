import { selectsSpans } from "@hearth/analysis/queries";
import { InvalidArgumentError } from "@hearth/errors";
import type { ListProfilesRequest } from "@hearth/proto/hearth/v1";

import { sectionsFor } from "../../plan/planned-blocks.ts";
import type { AnalysisTask } from "../../merge/analysis-task.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { type FilteredSelection, filteredSelection } from "../../request/sample-filter.ts";
import { labelMatchers, HAS_STACK_TRACES, profileSelection } from "../../request/selectors.ts";
import { overlapWith } from "../usage/proration.ts";
import { halfOpenRange } from "../usage/usage-query.ts";

const DEFAULT_MAX_PROFILES = 50;
const MAX_PROFILES = 1000;

/** Fetches the inputs of `ListProfiles`. */
export async function fetchProfileListTask(
  frontend: QueryFrontend,
  request: ListProfilesRequest,
  call: QueryCall,
): Promise<AnalysisTask> {
  const maxProfiles = request.maxProfiles || DEFAULT_MAX_PROFILES;
  if (maxProfiles > MAX_PROFILES)
    throw new InvalidArgumentError(`max_profiles must be at most ${MAX_PROFILES}: got ${maxProfiles}`);
  const { matchers, selector } = listedSelection(request);
  const range = halfOpenRange(frontend, request, call);
  if (!range) return { type: "profile-list", reports: [], maxProfiles };
  const results = await frontend.executor.run(
    {
      tenants: call.tenants,
      range,
      proration: selectsSpans(selector) ? overlapWith(range) : undefined,
      matchers: [...matchers, HAS_STACK_TRACES],
      sections: sectionsFor(selector),
    },
    { case: "profiles", value: { selector, maxProfiles } },
    call,
  );
  const reports = results.flatMap(({ report }) => (report.case === "profiles" ? [report.value] : []));
  return { type: "profile-list", reports, maxProfiles };
}

function listedSelection({ profileTypeId, labelSelector, filter }: ListProfilesRequest): FilteredSelection {
  const text = labelSelector || "{}";
  if (profileTypeId) return filteredSelection(profileSelection(profileTypeId, text).matchers, filter);
  const selection = filteredSelection(labelMatchers([text], "parsing label selector"), filter);
  const { profileIds = [], spanIds = [], traceIds = [] } = selection.selector ?? {};
  if (profileIds.length + spanIds.length + traceIds.length > 0) return selection;
  throw new InvalidArgumentError(
    "profile_type_id is required, unless the filter has a span, trace or profile ID",
  );
}
