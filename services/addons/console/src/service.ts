import { setMaxListeners } from "node:events";
import type { LimitsSource } from "@hearth/limits";
import type { ServiceRegistration } from "@hearth/rpc";
import { needs, type Routes } from "@hearth/server";
import type { FastifyInstance } from "fastify";

import { sendPage } from "./http/pages.ts";
import { compactionRoutes, type CorruptBlock, registerCorruptBlocksRoute } from "./operator/block-routes.ts";
import { type MetastoreDeps, nodeRoutes } from "./operator/node-routes.ts";
import { type ClusterDeps, clusterService } from "./status/cluster-service.ts";
import { limitsService } from "./status/limits-service.ts";
import { type ScrapeDeps, scrapeService } from "./status/scrape-service.ts";

export interface ConsoleDeps extends ClusterDeps, ScrapeDeps {
  readonly limits: LimitsSource;
  /** Returns the corrupt blocks that the queries of this process have found. */
  readonly corruptBlocks: () => readonly CorruptBlock[];
}

/** Returns the routes of the operator pages for metastore nodes, compaction and retention. */
export function metastorePages(deps: MetastoreDeps): readonly Routes[] {
  return [nodeRoutes(deps), compactionRoutes(deps.leader)];
}

/**
 * The console is the package that serves the UI, and the APIs and pages that show the state of an
 * installation. This is the part of it that runs next to a query frontend.
 */
export class ConsoleService {
  readonly services: readonly ServiceRegistration[];
  /** Unlike `services`, these are served as admin routes, subject to `-admin-server.mode`. */
  readonly operatorServices: readonly ServiceRegistration[];
  readonly #deps: ConsoleDeps;
  readonly #closing = new AbortController();

  constructor(deps: ConsoleDeps) {
    this.#deps = deps;
    // Every call to another process listens to this signal, so lift Node's limit on listeners.
    setMaxListeners(0, this.closing);
    this.services = [limitsService(deps.limits), scrapeService(deps)];
    this.operatorServices = [clusterService(deps, this.closing)];
  }

  /**
   * Aborts when the public port begins to close. The streams that send incoming pushes to the UI's
   * status page must end then.
   */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  registerRoutes(app: FastifyInstance): void {
    app.get("/arrivals", needs("none"), (_, reply) => reply.redirect("status"));
    // The server waits for open requests when it closes, so the streams have to end first.
    app.addHook("preClose", async () => this.#closing.abort());
  }

  registerOperatorRoutes(app: FastifyInstance): void {
    app.get("/deletions", needs("delete"), (_, reply) => sendPage(reply, { type: "deletions" }));
    registerCorruptBlocksRoute(app, this.#deps.corruptBlocks);
  }
}
