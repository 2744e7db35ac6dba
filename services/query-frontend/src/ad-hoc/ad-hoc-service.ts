import type { ServiceImpl } from "@connectrpc/connect";
import type { AdHocProfileService } from "@hearth/proto/adhocprofiles/v1";
import { deadline, Semaphore } from "@hearth/runtime";
import { type AdHocFile, AdHocFiles, type TenantStoreDeps } from "@hearth/tenant-store";
import type { WorkerPool } from "@hearth/worker-pool";

import { allowedMaxNodes } from "../request/max-nodes.ts";
import type { QueryLimits } from "../request/query-limits.ts";
import { singleTenant } from "../request/single-tenant.ts";
import type * as tasks from "./ad-hoc-worker.ts";
import type { Drawing, DrawTask } from "./draw-files.ts";

export interface AdHocDeps extends TenantStoreDeps {
  readonly queryLimitsOf: (tenant: string) => QueryLimits;
}

export type AdHocPool = WorkerPool<typeof tasks>;

const TIMEOUT_MS = 30_000;

/** Only this many calls hold stored files in memory at a time. */
const CONCURRENT_READS = 2;

export function adHocService(deps: AdHocDeps, pool: AdHocPool): ServiceImpl<typeof AdHocProfileService> {
  const files = new AdHocFiles(deps);
  const reads = new Semaphore(CONCURRENT_READS);

  async function draw(
    tenant: string,
    task: Omit<DrawTask, "maxNodes">,
    requestedNodes: bigint | undefined,
    signal: AbortSignal,
  ): Promise<Drawing> {
    const maxNodes = allowedMaxNodes(requestedNodes, deps.queryLimitsOf(tenant));
    using limit = deadline(TIMEOUT_MS, deps.clock, signal);
    return await pool.run("draw", { ...task, maxNodes }, [], limit.signal, tenant);
  }

  return {
    async upload({ name, profile, maxNodes }, context) {
      const tenant = singleTenant(context);
      using limit = deadline(TIMEOUT_MS, deps.clock, context.signal);
      const bytes = await pool.run("decodeUpload", profile, [], limit.signal, tenant);
      const file = { ...files.plan(name), bytes };
      // Drawing comes first, so that an unreadable file is never stored.
      const drawing = await draw(tenant, { left: file }, maxNodes, context.signal);
      await files.put(tenant, file, file.bytes, context.signal);
      return { ...toMessage(file), ...drawing };
    },
    get: ({ id, profileType, maxNodes }, context) =>
      reads.run(async () => {
        const tenant = singleTenant(context);
        const left = await files.get(tenant, id, context.signal);
        return {
          ...toMessage(left),
          ...(await draw(tenant, { left, profileType }, maxNodes, context.signal)),
        };
      }, context.signal),
    diff: ({ leftId, rightId, profileType, maxNodes }, context) =>
      reads.run(async () => {
        const tenant = singleTenant(context);
        const left = await files.get(tenant, leftId, context.signal);
        const right = await files.get(tenant, rightId, context.signal);
        return draw(tenant, { left, right, profileType }, maxNodes, context.signal);
      }, context.signal),
    async list(_, context) {
      return { profiles: (await files.list(singleTenant(context), context.signal)).map(toMessage) };
    },
  };
}

function toMessage({ id, name, uploadedUnixMs }: AdHocFile) {
  return { id, name, uploadedAt: BigInt(uploadedUnixMs) };
}
