import type { MessageShape } from "@bufbuild/protobuf";
import type { HandlerContext, ServiceImpl } from "@connectrpc/connect";
import { ResourceExhaustedError } from "@hearth/errors";
import { allowedMaxNodes, type QueryLimits } from "@hearth/limits";
import { AdHocProfileService } from "@hearth/proto/adhocprofiles/v1";
import { responseFormKey, singleTenant, preEncodedResponse } from "@hearth/rpc";
import { type Clock, deadline, KeyedSemaphore, TokenBuckets } from "@hearth/runtime";
import { type AdHocFile, AdHocFiles, type TenantStoreDeps } from "@hearth/tenant-store";
import type { WorkerPool } from "@hearth/worker-pool";

import type * as tasks from "./ad-hoc-worker.ts";

export interface AdHocDeps extends TenantStoreDeps, UploadRateDeps {
  readonly queryLimitsOf: (tenant: string) => QueryLimits;
  readonly maxResponseBytes: number;
}

export type AdHocPool = WorkerPool<typeof tasks>;

const TIMEOUT_MS = 30_000;

/** Only this many calls hold stored files in memory at a time, per tenant and in total. */
const CONCURRENT_READS = { perKey: 2, total: 8 };

/** Serves ad hoc files: uploads that are drawn as flame graphs, but not stored as series. */
export function adHocService(deps: AdHocDeps, pool: AdHocPool): ServiceImpl<typeof AdHocProfileService> {
  const { maxResponseBytes } = deps;
  const files = new AdHocFiles(deps);
  const rate = new UploadRate(deps);
  const reads = new KeyedSemaphore(CONCURRENT_READS);

  async function draw<Method extends "get" | "diff">(
    task: Omit<tasks.ResponseTask, "maxNodes" | "format" | "maxResponseBytes"> & { readonly method: Method },
    requestedNodes: bigint | undefined,
    context: HandlerContext,
  ): Promise<MessageShape<(typeof AdHocProfileService.method)[Method]["output"]>> {
    const tenant = singleTenant(context);
    const maxNodes = allowedMaxNodes(requestedNodes, deps.queryLimitsOf(tenant));
    using limit = deadline(TIMEOUT_MS, deps.clock, context.signal);
    return await preEncodedResponse<(typeof AdHocProfileService.method)[Method]["output"]>(
      AdHocProfileService.method[task.method].output,
      { responseForm: context.values.get(responseFormKey) },
      (format) => pool.run("draw", { ...task, maxNodes, format, maxResponseBytes }, [], limit.signal, tenant),
    );
  }

  return {
    async upload({ name, profile, maxNodes }, context) {
      const tenant = singleTenant(context);
      rate.admit(tenant);
      using limit = deadline(TIMEOUT_MS, deps.clock, context.signal);
      const bytes = await pool.run("decodeUpload", profile, [], limit.signal, tenant);
      const left = { ...files.plan(name), bytes };
      // Draw the file before storing it, so that an unreadable file is never stored.
      const response = await draw({ method: "get", left, file: toMessage(left) }, maxNodes, context);
      await files.put(tenant, left, bytes, context.signal);
      return response;
    },
    get({ id, profileType, maxNodes }, context) {
      const tenant = singleTenant(context);
      const read = async () => {
        const left = await files.get(tenant, id, context.signal);
        return draw({ method: "get", left, profileType, file: toMessage(left) }, maxNodes, context);
      };
      return reads.run(tenant, read, context.signal);
    },
    diff({ leftId, rightId, profileType, maxNodes }, context) {
      const tenant = singleTenant(context);
      const read = async () => {
        const left = await files.get(tenant, leftId, context.signal);
        const right = await files.get(tenant, rightId, context.signal);
        return draw({ method: "diff", left, right, profileType }, maxNodes, context);
      };
      return reads.run(tenant, read, context.signal);
    },
    async list(_, context) {
      return { profiles: (await files.list(singleTenant(context), context.signal)).map(toMessage) };
    },
  };
}

function toMessage({ id, name, uploadedUnixMs }: AdHocFile) {
  return { id, name, uploadedAt: BigInt(uploadedUnixMs) };
}

export interface UploadRateDeps {
  readonly adHocUploadsPerMinuteOf: (tenant: string) => number;
  readonly clock: Clock;
}

/** Limits how often each tenant uploads. Uploads have a size limit, so this bounds bytes too. */
export class UploadRate {
  readonly #deps: UploadRateDeps;
  readonly #buckets: TokenBuckets;

  constructor(deps: UploadRateDeps) {
    this.#deps = deps;
    this.#buckets = new TokenBuckets(deps.clock);
  }

  /** @throws {ResourceExhaustedError} if the tenant may not upload now. */
  admit(tenant: string): void {
    const perMinute = this.#deps.adHocUploadsPerMinuteOf(tenant);
    if (perMinute === 0) return;
    if (this.#buckets.of(tenant, { ratePerSecond: perMinute / 60, burst: perMinute }).tryTake()) return;
    throw new ResourceExhaustedError(
      `too many ad hoc uploads: tenant=${tenant} limit=${perMinute} per minute; retry later, or raise ad_hoc_uploads_per_minute (-ad-hoc-profiles.uploads-per-minute)`,
      { retryAfterMs: Math.ceil(60_000 / perMinute) },
    );
  }
}
