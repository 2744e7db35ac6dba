import { InvalidArgumentError, UnavailableError } from "@hearth/errors";
import type {
  ChangesQuery,
  CheckCounts,
  FindingsCall,
  RefreshRequest,
  Review,
} from "@hearth/findings/service-contract";
import { mapAhead } from "@hearth/runtime";

import { CHECKS_PER_TENANT } from "../checks/check-runner.ts";
import { CheckSession, type Findings, type SessionTask } from "../checks/check-session.ts";
import { planReviews, RUNNING_MS, withRunningVersions } from "../checks/review-schedule.ts";

/**
 * A review looks at a service's totals to find the regression checks that are due. A scan, which
 * seeks changes within a version, runs at each regular review, or every four hours with versions.
 */
const SCAN_INTERVALS = { scanIntervalMs: 25 * 60_000, versionedScanIntervalMs: 210 * 60_000 };
const MAX_PROFILE_TYPES = 20;

/** The work for one of the request's profile types, or for the default ones if that is empty. */
interface Refresh {
  readonly profileTypeId: string;
  readonly query: ChangesQuery;
  readonly maxAgeMs: number;
  readonly timeMs: number;
}

const NO_CHECKS: CheckCounts = { completedChecks: 0, pendingChecks: 0, failedChecks: 0 };

/** Runs the checks that are due, and brings the tenant's stored regressions up to date. */
export async function refreshFindings(
  findings: Findings,
  request: RefreshRequest,
  call: FindingsCall,
): Promise<CheckCounts> {
  const { profileTypeIds, maxAgeMs } = request;
  if (call.tenants.length > 1)
    throw new InvalidArgumentError("findings are refreshed for one tenant at a time");
  if (profileTypeIds.length > MAX_PROFILE_TYPES) {
    throw new InvalidArgumentError(
      `too many profile_type_ids: count=${profileTypeIds.length} limit=${MAX_PROFILE_TYPES} (not configurable)`,
    );
  }
  const refreshes = (profileTypeIds.length > 0 ? profileTypeIds : [""]).map((profileTypeId, _, all) => ({
    profileTypeId,
    query: call.queries.planChanges({ profileTypeId }),
    maxAgeMs,
    timeMs: findings.settings.checkTimeMs / all.length,
  }));
  let counts = NO_CHECKS;
  for (const refresh of refreshes)
    counts = addCounts(counts, await (maxAgeMs > 0 ? refreshScheduled : refreshAll)(findings, refresh, call));
  return counts;
}

async function refreshAll(
  findings: Findings,
  { query, timeMs }: Refresh,
  call: FindingsCall,
): Promise<CheckCounts> {
  const totals = await query.fetchTotals();
  if (totals.isEmpty) return NO_CHECKS;
  const session = await openSession(findings, call);
  const review = await runChecks(session, { totals, serviceName: "" }, timeMs);
  await session.save(review.regressions);
  return countsOf(session, [review]);
}

async function refreshScheduled(
  findings: Findings,
  { profileTypeId, query, maxAgeMs, timeMs }: Refresh,
  call: FindingsCall,
): Promise<CheckCounts> {
  const { clock } = findings;
  const { range } = query;
  const lastSeen = await query.fetchLastSeen(RUNNING_MS);
  if (!range || lastSeen.size === 0) return NO_CHECKS;
  const session = await openSession(findings, call);
  const noted = Array.from(lastSeen, ([serviceName, lastSeenMs]) => ({
    serviceName,
    lastSeenMs,
    note: session.noteOn({ serviceName, profileTypeId }),
  }));
  const services = await withRunningVersions(query, noted, range.endMs);
  const due = planReviews(services, { nowMs: range.endMs, maxAgeMs });
  const endMs = clock.monotonicMs() + timeMs;
  const reviews: Review[] = [];
  const reviewing = mapAhead(due, CHECKS_PER_TENANT, async ({ serviceName, versions }) => {
    if (clock.monotonicMs() >= endMs) return;
    const totals = await query.forService(serviceName).fetchTotals();
    const review = await runChecks(
      session,
      { totals, serviceName },
      Math.max(0, endMs - clock.monotonicMs()),
    );
    reviews.push(review);
    // The metadata still lists a service whose profiles were deleted. Its name must not be stored.
    if (review.dueCount > 0 || review.serviceCount === 0) return;
    const note = {
      reviewedMs: range.endMs,
      versions,
      releaseMs: review.latestReleaseMs,
      hasRegression: review.hasRegression,
    };
    session.addNote({ serviceName, profileTypeId }, range, note);
  });
  await Array.fromAsync(reviewing);
  await session.save(reviews.flatMap(({ regressions }) => regressions));
  return addCounts(countsOf(session, reviews), { ...NO_CHECKS, pendingChecks: due.length - reviews.length });
}

async function openSession(findings: Findings, call: FindingsCall): Promise<CheckSession> {
  const session = await CheckSession.open(findings, [], call);
  if (session.isStored) return session;
  throw new UnavailableError("the stored findings cannot be read from the bucket; try again later");
}

async function runChecks(
  session: CheckSession,
  input: Omit<SessionTask, "scans">,
  timeMs: number,
): Promise<Review> {
  const task = { ...input, scans: SCAN_INTERVALS };
  return session.complete(task, await session.review(task), { timeMs, retriesFailed: false });
}

function countsOf(session: CheckSession, reviews: readonly Review[]): CheckCounts {
  const failedChecks = reviews.flatMap(({ due }) => due).filter((due) => session.hasFailed(due)).length;
  const pendingChecks = reviews.reduce((sum, { dueCount }) => sum + dueCount, 0) - failedChecks;
  return { completedChecks: session.completedCount, pendingChecks, failedChecks };
}

function addCounts(a: CheckCounts, b: CheckCounts): CheckCounts {
  return {
    completedChecks: a.completedChecks + b.completedChecks,
    pendingChecks: a.pendingChecks + b.pendingChecks,
    failedChecks: a.failedChecks + b.failedChecks,
  };
}
