/** The operator pages about blocks, `/compaction` and `/corrupt-blocks`, and the list of their tenants. */
import { type JsonObject, toJson } from "@bufbuild/protobuf";
import { createClient, type Transport } from "@connectrpc/connect";
import { kindOfLevel } from "@hearth/block/block-kind";
import { servicesByTenant } from "@hearth/block/services-by-tenant";
import { commandLine } from "@hearth/config";
import { InvalidArgumentError, shorten } from "@hearth/errors";
import { blockObjectKey } from "@hearth/object-store";
import type { BlockMeta } from "@hearth/proto/hearth/block/v1";
import {
  CompactionAdminService,
  GetCompactionReportResponseSchema,
  IndexService,
  ReleaseBlocksResponseSchema,
  TenantService,
} from "@hearth/proto/hearth/metastore/v1";
import { needs, type Routes } from "@hearth/server";
import type { BlockSummary, CorruptBlockReport } from "@hearth/ui";
import type { FastifyInstance } from "fastify";

import { acceptForms, formOf, queryOf, sendPage, wantsJson } from "../http/pages.ts";

/** A block that a query could not read completely. */
export interface CorruptBlock extends Pick<CorruptBlockReport, "reason" | "firstMetMs" | "lastMetMs"> {
  readonly meta: BlockMeta;
  /** True if the object does not exist, false if its content is corrupt. */
  readonly isMissing: boolean;
}

const CALL_OPTIONS = { timeoutMs: 10_000 };

/** @param leader - a transport that sends calls to the metastore's leader. */
export function compactionRoutes(leader: Transport): Routes {
  const admin = createClient(CompactionAdminService, leader);
  return async (app) => {
    await app.register(async (scope) => {
      acceptForms(scope);
      scope.get("/compaction", needs("monitor"), async (request, reply) => {
        if (!wantsJson(request)) return sendPage(reply, { type: "compaction" });
        const report = await admin.getCompactionReport({}, CALL_OPTIONS);
        const json = toJson(GetCompactionReportResponseSchema, report) as JsonObject;
        if (!queryOf(request).has("blocks")) return json;
        const ids = report.quarantined.flatMap(({ block }) => block?.block ?? []);
        const { blocks } = await createClient(IndexService, leader).getBlocks({ ids }, CALL_OPTIONS);
        return { ...json, blocks: blocks.map(summarizeBlock) };
      });
      scope.get("/ui/tenants", needs("monitor"), async () => {
        const { tenants } = await createClient(TenantService, leader).getTenants({}, CALL_OPTIONS);
        return { tenants };
      });
      scope.post("/compaction", needs("operate", describeChange), async (request, reply) => {
        const change = changeOf(formOf(request));
        if (!change)
          throw new InvalidArgumentError(
            "no block named: set release to a block id or all, or discard to a block id",
          );
        // A segment has the profiles of any tenants.
        if (change.discard) scope.requireRole(reply, "delete", { inAllTenants: true });
        let response;
        do response = await admin.releaseBlocks(change, CALL_OPTIONS);
        while (response.isPending);
        // The redirect is relative, because a proxy may add a path prefix.
        return wantsJson(request)
          ? toJson(ReleaseBlocksResponseSchema, response)
          : reply.redirect("compaction");
      });
    });
  };
}

/** @param list - returns the corrupt blocks that the queries of this process have found. */
export function registerCorruptBlocksRoute(app: FastifyInstance, list: () => readonly CorruptBlock[]): void {
  app.get("/corrupt-blocks", needs("monitor"), async (request, reply) => {
    if (wantsJson(request)) return { blocks: list().map(corruptBlockReport) };
    return sendPage(reply, {
      type: "corrupt-blocks",
      rebuildCommand: commandLine("rebuild-index", "-after-restore"),
    });
  });
}

function corruptBlockReport(corrupt: CorruptBlock): CorruptBlockReport {
  const { meta, isMissing, reason, firstMetMs, lastMetMs } = corrupt;
  const tenant = meta.stringTable[meta.tenant] ?? "";
  const object = blockObjectKey({ id: meta.id, shard: meta.shard, kind: kindOfLevel(meta.level), tenant });
  const problem = isMissing ? "missing" : "corrupt";
  return { ...summarizeBlock(meta), object, problem, reason, firstMetMs, lastMetMs };
}

function summarizeBlock(meta: BlockMeta): BlockSummary {
  return {
    block: meta.id,
    sizeBytes: Number(meta.sizeBytes),
    holds: servicesByTenant(meta),
    fromMs: Number(meta.minTimeMs),
    untilMs: Number(meta.maxTimeMs),
  };
}

/**
 * Returns the blocks to release from quarantine or to discard, or undefined if the form names none.
 * A release with an empty list applies to all quarantined blocks.
 */
function changeOf(form: URLSearchParams): { blocks: string[]; discard?: true } | undefined {
  const discarded = form.getAll("discard");
  if (discarded.length > 0) return { blocks: discarded, discard: true };
  const ids = form.getAll("release");
  return ids.length === 0 ? undefined : { blocks: ids.includes("all") ? [] : ids };
}

function describeChange(form: URLSearchParams): string {
  const change = changeOf(form);
  if (!change) return "";
  const blocks = [...new Set(change.blocks)].map(shorten);
  return `${change.discard ? "discard" : "release"} ${blocks.length > 0 ? `blocks=${blocks.join(",")}` : "all blocks"}`;
}
