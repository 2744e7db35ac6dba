import { type Encoding, throwIfAborted } from "@hearth/runtime";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import { CheckSession, type FindingsDeps } from "../checks/check-session.ts";
import type { FindingsCall } from "../findings-call.ts";
import { type ChangesRequest, planChanges } from "../queries/changes-query.ts";

/**
 * A query about at most this many services is "focused": it waits for their regression checks until
 * the query times out. A larger "fleet" query waits only for `checkTimeMs`.
 */
const MAX_FOCUSED_SERVICES = 3;
const FOCUSED_SCANS = { scanIntervalMs: 5 * MINUTE_MS };
/**
 * A scan searches for changes within one version. These intervals are longer than those of the
 * background refresh, so that the refresh has usually done a scan before a client needs it.
 */
const FLEET_SCANS = { scanIntervalMs: 125 * MINUTE_MS, versionedScanIntervalMs: 275 * MINUTE_MS };

/** Returns the encoded response of `ListChanges`, after running the checks that it has time for. */
export async function listChanges(
  findings: FindingsDeps,
  request: ChangesRequest,
  format: Encoding,
  call: FindingsCall,
): Promise<Uint8Array<ArrayBuffer>> {
  const query = planChanges(request, call, "list");
  const [totals, session] = await Promise.all([
    query.fetchTotals(format),
    CheckSession.open(findings, query.matchers, call),
  ]);
  const { serviceName = "" } = request;
  const focused = { totals, serviceName, scans: FOCUSED_SCANS };
  const fleet = { totals, serviceName, scans: FLEET_SCANS };
  const isNamed = serviceName !== "";
  const first = await session.detectChanges(isNamed ? focused : fleet);
  if (request.skipChecks) return first.response;
  const { queryTimeoutMs, checkTimeMs } = findings.settings;
  const { response } =
    first.serviceCount <= MAX_FOCUSED_SERVICES
      ? await session.complete(focused, isNamed ? first : await session.detectChanges(focused), {
          timeMs: queryTimeoutMs,
          retriesFailed: true,
        })
      : await session.complete(fleet, first, { timeMs: checkTimeMs, retriesFailed: false });
  await session.save().catch((error: unknown) => {
    // The response is right anyway, and the results stay in memory until a later call stores them.
    throwIfAborted(call.signal);
    findings.logger.warn("cannot store findings", { tenant: call.tenants[0], error });
  });
  return response;
}
