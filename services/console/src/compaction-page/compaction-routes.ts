import { createClient, type Client, type Transport } from "@connectrpc/connect";
import { toJson } from "@bufbuild/protobuf";
import { Code, DomainError, shorten } from "@hearth/errors";
import {
  CompactionAdminService,
  GetCompactionReportResponseSchema,
  IndexService,
  ReleaseBlocksResponseSchema,
} from "@hearth/proto/hearth/metastore/v1";
import type { Routes } from "@hearth/server";
import { needs } from "@hearth/server";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import {
  acceptForms,
  formOf,
  mayOperate,
  reject,
  sendJson,
  sendPage,
  wantsJson,
} from "../html/page-responses.ts";
import { GIVE_UP } from "../corruption-page/give-up-form.ts";
import { RELEASE_ALL, renderCompactionPage } from "./compaction-page.ts";

const TIMEOUT_MS = 10_000;
const BACK = "compaction";

/**
 * Returns the routes for the compaction and retention page.
 *
 * @param metastore - a transport that sends calls to the metastore leader.
 */
export function compactionRoutes(metastore: Transport): Routes {
  return (app) =>
    registerCompactionRoutes(app, {
      admin: createClient(CompactionAdminService, metastore),
      index: createClient(IndexService, metastore),
    });
}

export interface CompactionClients {
  readonly admin: Client<typeof CompactionAdminService>;
  readonly index: Client<typeof IndexService>;
}

/**
 * Registers the GET and POST handlers for `/compaction`. All links and redirects are relative,
 * because a proxy may serve the page under a path prefix.
 */
export async function registerCompactionRoutes(
  app: FastifyInstance,
  { admin, index }: CompactionClients,
): Promise<void> {
  await app.register(async (scope) => {
    acceptForms(scope);
    scope.get("/compaction", needs("monitor"), (request, reply) =>
      orReject(request, reply, async () => {
        const report = await admin.getCompactionReport({}, { timeoutMs: TIMEOUT_MS });
        if (wantsJson(request)) return sendJson(reply, toJson(GetCompactionReportResponseSchema, report));
        const ids = report.quarantined.flatMap(({ block }) => (block ? [block.block] : []));
        const { blocks } = await index.getBlocks({ ids }, { timeoutMs: TIMEOUT_MS });
        return sendPage(reply, renderCompactionPage(report, blocks, { hasForms: mayOperate(request) }));
      }),
    );
    scope.post("/compaction", needs("operate", describeChange), (request, reply) => {
      const change = changeOf(formOf(request));
      if (!change) {
        const reason = `no block named: set release to a block id or ${RELEASE_ALL}, or ${GIVE_UP} to a block id`;
        return reject(request, reply, { code: Code.InvalidArgument, reason, back: BACK });
      }
      return orReject(request, reply, async () => {
        const response = await admin.releaseBlocks(change, { timeoutMs: TIMEOUT_MS });
        return wantsJson(request)
          ? sendJson(reply, toJson(ReleaseBlocksResponseSchema, response))
          : reply.redirect(BACK);
      });
    });
  });
}

/**
 * Calls `handler`. If a metastore call fails or is rejected, sends the error to the
 * client as HTML or JSON.
 */
async function orReject(
  request: FastifyRequest,
  reply: FastifyReply,
  handler: () => Promise<FastifyReply>,
): Promise<FastifyReply> {
  try {
    return await handler();
  } catch (error) {
    if (!(error instanceof DomainError)) throw error;
    return reject(request, reply, { code: error.code, reason: error.message, back: BACK });
  }
}

/**
 * Returns the blocks to release from quarantine, or to give up (delete), or undefined if the form
 * names none. A release with an empty list applies to all quarantined blocks.
 */
function changeOf(form: URLSearchParams): { blocks: string[]; discard?: true } | undefined {
  const givenUp = form.getAll(GIVE_UP);
  if (givenUp.length > 0) return { blocks: givenUp, discard: true };
  const ids = form.getAll("release");
  return ids.length === 0 ? undefined : { blocks: ids.includes(RELEASE_ALL) ? [] : ids };
}

function describeChange(form: URLSearchParams): string {
  const change = changeOf(form);
  if (!change) return "";
  const blocks = [...new Set(change.blocks)].map(shorten);
  return `${change.discard ? "give up" : "release"} ${blocks.length > 0 ? `blocks=${blocks.join(",")}` : "all blocks"}`;
}
