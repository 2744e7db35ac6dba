import type {
  ComparisonQuery,
  RequestedSelection,
  SampleSelection,
  UsageQuery,
} from "@hearth/analysis/queries";
import type { AnalysisOptions } from "@hearth/proto/hearth/v1";
import { identityName } from "@hearth/tenancy";
import type { ModuleTask, TaskModule } from "@hearth/worker-pool";

import { chooseSubset, fetchAggregates, fetchAggregateUsage } from "./queries/aggregates/aggregates-query.ts";
import { fetchComparison } from "./queries/aggregates/comparison-query.ts";
import { optionsOf, selectionOf } from "./queries/analysis-request.ts";
import { fetchOwnCodePrefixes } from "./queries/functions/own-code-prefixes.ts";
import { fetchApplication } from "./queries/functions/service-application.ts";
import { fetchSeries } from "./queries/labels/label-queries.ts";
import { fetchLastSeen } from "./queries/labels/last-seen.ts";
import { fetchRateDuration, withProration } from "./queries/usage/proration.ts";
import { fetchUsage, halfOpenRange } from "./queries/usage/usage-query.ts";
import { QueryWarnings, SourcePreference } from "./query-context.ts";
import type { QueryCall, QueryFrontend } from "./query-frontend.ts";
import { labelMatchers, profileSelection } from "./request/selectors.ts";
import type { QueryRange, RequestedTimes } from "./request/time-range.ts";

export type AddonCall = ReturnType<typeof addonCall>;

/**
 * Binds the frontend's reads and threads to one call, for an add-on: a service in the same process
 * whose methods the frontend serves. The add-on declares and documents what it needs of this.
 */
export function addonCall(frontend: QueryFrontend, call: QueryCall) {
  const { tenants, identity, signal, warnings, responseForm } = call;
  const { clock, merger, settings } = frontend;
  return {
    tenants,
    // This is shown to other users, so prefer a user's name. The audit log has the ID.
    callerName: identity ? (identity.type === "user" && identity.name) || identityName(identity) : "",
    signal,
    clock,
    responseForm,
    warnings,
    get limits() {
      return { ...frontend.limitsFor(tenants), maxResponseBytes: settings.maxResponseBytes };
    },
    get estimate() {
      return call.clientQuery?.estimate;
    },

    parseMatchers: (selector: string, profileTypeId?: string) =>
      profileTypeId === undefined
        ? labelMatchers([selector], "parsing label selector")
        : profileSelection(profileTypeId, selector).matchers,
    parseRange: (times: RequestedTimes) => halfOpenRange(frontend, times, call),
    parseSelection: (request: RequestedSelection) => selectionOf(frontend, request, call),
    parseOptions: (options: AnalysisOptions | undefined) => optionsOf(frontend, call, options),

    withProration: (query: UsageQuery) => withProration(frontend, query),
    fetchUsage: (query: UsageQuery) => fetchUsage(frontend, query, call),
    fetchRateDuration: (range: QueryRange | undefined) => fetchRateDuration(frontend, range, call),
    async fetchAggregates(selection: SampleSelection, stepMs: number) {
      const application = fetchApplication(frontend, [selection], call);
      const buckets = { stepMs, maxStepMs: stepMs };
      const { sample } = chooseSubset(await fetchAggregateUsage(frontend, selection, call), buckets);
      const [aggregates] = await fetchAggregates(frontend, [{ ...selection, sample }], buckets, call);
      return { aggregates: aggregates!, application: await application };
    },
    fetchComparison: (query: ComparisonQuery) => fetchComparison(frontend, query, call),
    fetchSeries: (query: Parameters<typeof fetchSeries>[1]) => fetchSeries(frontend, query, call),
    fetchLastSeen: (query: Parameters<typeof fetchLastSeen>[1]) => fetchLastSeen(frontend, query, call),
    fetchOwnCodePrefixes: () => fetchOwnCodePrefixes(frontend, call),

    preferringSdks(askedService: string) {
      const sources = new SourcePreference(askedService, { searchesOnce: true });
      return { call: addonCall(frontend, { ...call, sources }), replaced: sources.replaced };
    },
    detached(stop: AbortSignal) {
      const usedIndexes = new Map<string, string>();
      const own = { warnings: new QueryWarnings(), sources: new SourcePreference(), usedIndexes };
      const background = { signal: stop, clientQuery: undefined, plans: call.clientQuery?.plans };
      return { call: addonCall(frontend, { ...call, ...own, ...background }), usedIndexes };
    },

    warmUp: (module: TaskModule) => merger.warmUpAnalysis(module),
    runTask: (module: TaskModule, task: ModuleTask) => merger.runTask(module, task, call),
  };
}
