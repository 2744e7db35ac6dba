import type { ScanIntervals } from "@hearth/findings";
import {
  type ListChangesRequest,
  type ListChangesResponse,
  ListChangesResponseSchema,
} from "@hearth/proto/hearth/v1";
import { writtenResponse } from "@hearth/rpc";
import { type Encoding, throwIfAborted } from "@hearth/runtime";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import { fetchUsage } from "../queries/usage/usage-query.ts";
import { fetchRateDuration } from "../queries/usage/weighting.ts";
import { SourcePreference } from "../source-preference.ts";
import { CheckSession } from "./check-session.ts";
import { type ChangesRequest, planReview } from "./review-task.ts";
import type { QueryCall } from "../query-frontend.ts";
import type { CheckingFrontend } from "./check-runner.ts";

/** A query about this many services waits for all of their regression checks. */
const MAX_FOCUSED_SERVICES = 3;
const FOCUSED_SCANS = { scanIntervalMs: 5 * MINUTE_MS };
/**
 * These intervals are longer than those of the background refresh, so that it has usually done a
 * scan (a search for changes within one version) before a client would have to wait for it.
 */
const FLEET_SCANS = { scanIntervalMs: 125 * MINUTE_MS, versionedScanIntervalMs: 275 * MINUTE_MS };

export function listChanges(
  frontend: CheckingFrontend,
  request: ListChangesRequest,
  call: QueryCall,
): Promise<ListChangesResponse> {
  return writtenResponse(ListChangesResponseSchema, call, (format) =>
    encodeChanges(frontend, request, format, call),
  );
}

/** Returns the encoded response of `ListChanges`, after running the checks that it has time for. */
export async function encodeChanges(
  frontend: CheckingFrontend,
  request: ChangesRequest,
  format: Encoding,
  call: QueryCall,
): Promise<Uint8Array<ArrayBuffer>> {
  const { query, shownQuery, options } = planReview(frontend, request, call);
  frontend.merger.warmUpAnalysis();
  const sources = new SourcePreference(options.serviceName, { searchesOnce: true });
  const [usage, { divisorMs }, session] = await Promise.all([
    fetchUsage(frontend, query, { ...call, sources }),
    fetchRateDuration(frontend, shownQuery.range, call),
    CheckSession.open(frontend, options.matchers, call),
  ]);
  const { replaced } = sources;
  const shown = { ...(await fetchUsage(frontend, shownQuery, { ...call, sources })), divisorMs };
  const taskOf = (scans: ScanIntervals) => ({
    usage,
    shown,
    replaced,
    options: { ...options, ...scans },
    format,
  });
  const [focused, fleet] = [taskOf(FOCUSED_SCANS), taskOf(FLEET_SCANS)];
  const isNamed = options.serviceName !== "";
  const first = await session.review(isNamed ? focused : fleet);
  if (request.skipChecks) return first.response;
  const { queryTimeoutMs, checkTimeMs } = frontend.settings;
  const { response } =
    first.serviceCount <= MAX_FOCUSED_SERVICES
      ? await session.complete(focused, isNamed ? first : await session.review(focused), {
          timeMs: queryTimeoutMs,
          retriesFailed: true,
        })
      : await session.complete(fleet, first, { timeMs: checkTimeMs, retriesFailed: false });
  await session.save().catch((error: unknown) => {
    // The response is right anyway, and the results stay in memory until a later call stores them.
    throwIfAborted(call.signal);
    frontend.checks.deps.logger.warn("cannot store findings", { tenant: call.tenants[0], error });
  });
  return response;
}
