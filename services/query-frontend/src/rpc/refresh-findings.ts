import type { MessageInitShape } from "@bufbuild/protobuf";
import { InvalidArgumentError, UnavailableError } from "@hearth/errors";
import type { RefreshFindingsRequest, RefreshFindingsResponseSchema } from "@hearth/proto/hearth/v1";

import { fetchUsage } from "../analysis/usage-query.ts";
import { CheckSession } from "../findings/check-session.ts";
import { planReview, type ReviewPlan } from "../findings/review-task.ts";
import type { QueryCall } from "../query-frontend.ts";
import type { CheckingFrontend } from "../findings/check-runner.ts";

const SCAN_INTERVAL_MS = 30 * 60_000;
const MAX_PROFILE_TYPES = 20;

/** Runs the checks that are due, and brings the tenant's stored regressions up to date. */
export async function refreshFindings(
  frontend: CheckingFrontend,
  { profileTypeIds }: RefreshFindingsRequest,
  call: QueryCall,
): Promise<MessageInitShape<typeof RefreshFindingsResponseSchema>> {
  if (call.tenants.length > 1)
    throw new InvalidArgumentError("findings are refreshed for one tenant at a time");
  if (profileTypeIds.length > MAX_PROFILE_TYPES) {
    throw new InvalidArgumentError(
      `too many profile_type_ids: count=${profileTypeIds.length} limit=${MAX_PROFILE_TYPES} (not configurable)`,
    );
  }
  const plans = (profileTypeIds.length > 0 ? profileTypeIds : [""]).map((profileTypeId) =>
    planReview(frontend, { profileTypeId, includesHeap: true }, call),
  );
  const counts = { completedChecks: 0, pendingChecks: 0, failedChecks: 0 };
  for (const plan of plans) {
    const { completed, pending, failed } = await refresh(
      frontend,
      plan,
      frontend.settings.checkTimeMs / plans.length,
      call,
    );
    counts.completedChecks += completed;
    counts.pendingChecks += pending;
    counts.failedChecks += failed;
  }
  return counts;
}

async function refresh(
  frontend: CheckingFrontend,
  { query, options }: ReviewPlan,
  timeMs: number,
  call: QueryCall,
) {
  const usage = await fetchUsage(frontend, query, call);
  if (usage.reports.length === 0) return { completed: 0, pending: 0, failed: 0 };
  const session = await CheckSession.open(frontend, [], call);
  if (!session.isStored)
    throw new UnavailableError("the stored findings cannot be read from the bucket; try again later");
  const task = { usage, options: { ...options, scanIntervalMs: SCAN_INTERVAL_MS }, format: undefined };
  const review = await session.complete(task, await session.review(task), { timeMs, retriesFailed: false });
  await session.save(review.regressions);
  const failed = review.due.filter((due) => session.hasFailed(due)).length;
  return { completed: session.completedCount, pending: review.dueCount - failed, failed };
}
