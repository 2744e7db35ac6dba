import type { MessageInitShape } from "@bufbuild/protobuf";
import { InvalidArgumentError, UnavailableError } from "@hearth/errors";
import type { RefreshFindingsRequest, RefreshFindingsResponseSchema } from "@hearth/proto/hearth/v1";
import { mapAhead } from "@hearth/runtime";

import { fetchUsage } from "../queries/usage/usage-query.ts";
import { type CheckingFrontend, CHECKS_PER_TENANT } from "./check-runner.ts";
import { CheckSession } from "./check-session.ts";
import { fetchLastSeen, planReviews, withRunningVersions } from "./review-schedule.ts";
import { narrowToService, planReview, type ReviewPlan } from "./review-task.ts";
import type { UsageReports } from "../merge/usage/decode-usage.ts";
import type { Review } from "../merge/findings/findings-task.ts";
import type { QueryCall } from "../query-frontend.ts";

/**
 * A review looks at a service's totals to find the regression checks that are due. A scan, which
 * seeks changes within a version, runs at each regular review, or every four hours with versions.
 */
const SCAN_INTERVALS = { scanIntervalMs: 25 * 60_000, versionedScanIntervalMs: 210 * 60_000 };
const MAX_PROFILE_TYPES = 20;

/** The work for one of the request's profile types, or for the default ones if that is empty. */
interface Refresh {
  readonly profileTypeId: string;
  readonly plan: ReviewPlan;
  readonly maxAgeMs: number;
  readonly timeMs: number;
}

interface Counts {
  readonly completedChecks: number;
  readonly pendingChecks: number;
  readonly failedChecks: number;
}

const NO_CHECKS: Counts = { completedChecks: 0, pendingChecks: 0, failedChecks: 0 };

/** Runs the checks that are due, and brings the tenant's stored regressions up to date. */
export async function refreshFindings(
  frontend: CheckingFrontend,
  request: RefreshFindingsRequest,
  call: QueryCall,
): Promise<MessageInitShape<typeof RefreshFindingsResponseSchema>> {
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
    plan: planReview(frontend, { profileTypeId }, call),
    maxAgeMs,
    timeMs: frontend.settings.checkTimeMs / all.length,
  }));
  let counts = NO_CHECKS;
  for (const refresh of refreshes)
    counts = addCounts(counts, await (maxAgeMs > 0 ? refreshScheduled : refreshAll)(frontend, refresh, call));
  return counts;
}

async function refreshAll(
  frontend: CheckingFrontend,
  { plan, timeMs }: Refresh,
  call: QueryCall,
): Promise<Counts> {
  const usage = await fetchUsage(frontend, plan.query, call);
  if (usage.reports.length === 0) return NO_CHECKS;
  const session = await openSession(frontend, call);
  const review = await runChecks(session, plan, usage, timeMs);
  await session.save(review.regressions);
  return countsOf(session, [review]);
}

async function refreshScheduled(
  frontend: CheckingFrontend,
  { profileTypeId, plan, maxAgeMs, timeMs }: Refresh,
  call: QueryCall,
): Promise<Counts> {
  const { clock } = frontend;
  const { range, matchers } = plan.query;
  const lastSeen = range && (await fetchLastSeen(frontend, { range, matchers }, call));
  if (!range || !lastSeen?.size) return NO_CHECKS;
  const session = await openSession(frontend, call);
  const noted = Array.from(lastSeen, ([serviceName, lastSeenMs]) => ({
    serviceName,
    lastSeenMs,
    note: session.noteOn({ serviceName, profileTypeId }),
  }));
  const services = await withRunningVersions(frontend, { range, matchers }, noted, call);
  const due = planReviews(services, { nowMs: range.endMs, maxAgeMs });
  const endMs = clock.monotonicMs() + timeMs;
  const reviews: Review[] = [];
  const reviewing = mapAhead(due, CHECKS_PER_TENANT, async ({ serviceName, versions }) => {
    if (clock.monotonicMs() >= endMs) return;
    const own = narrowToService(plan, serviceName);
    const usage = await fetchUsage(frontend, own.query, call);
    const review = await runChecks(session, own, usage, Math.max(0, endMs - clock.monotonicMs()));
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

async function openSession(frontend: CheckingFrontend, call: QueryCall): Promise<CheckSession> {
  const session = await CheckSession.open(frontend, [], call);
  if (session.isStored) return session;
  throw new UnavailableError("the stored findings cannot be read from the bucket; try again later");
}

async function runChecks(
  session: CheckSession,
  { options }: ReviewPlan,
  usage: UsageReports,
  timeMs: number,
): Promise<Review> {
  const task = { usage, options: { ...options, ...SCAN_INTERVALS }, format: undefined };
  return session.complete(task, await session.review(task), { timeMs, retriesFailed: false });
}

function countsOf(session: CheckSession, reviews: readonly Review[]): Counts {
  const failedChecks = reviews.flatMap(({ due }) => due).filter((due) => session.hasFailed(due)).length;
  const pendingChecks = reviews.reduce((sum, { dueCount }) => sum + dueCount, 0) - failedChecks;
  return { completedChecks: session.completedCount, pendingChecks, failedChecks };
}

function addCounts(a: Counts, b: Counts): Counts {
  return {
    completedChecks: a.completedChecks + b.completedChecks,
    pendingChecks: a.pendingChecks + b.pendingChecks,
    failedChecks: a.failedChecks + b.failedChecks,
  };
}
