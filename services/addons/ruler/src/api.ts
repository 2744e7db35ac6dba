import { CanceledError, NotFoundError } from "@hearth/errors";
import { RulerService } from "@hearth/proto/hearth/v1";
import { implement, singleTenant, type ServiceRegistration } from "@hearth/rpc";
import { callerOf, needs, type Routes } from "@hearth/server";
import { onlyTenant } from "@hearth/tenancy";

import type { RulerSettings } from "./config.ts";
import type { ProgressReader, ProgressReaderDeps } from "./progress-reader.ts";

/**
 * Returns the query frontends' API for the status and results of recording rules, which turn
 * profiles into metrics. The responses come from object storage, so all frontends agree. The first
 * request loads the code that reads them.
 */
export function rulerApi(
  settings: RulerSettings,
  deps: ProgressReaderDeps,
): { service: ServiceRegistration; routes: Routes } {
  let loading: Promise<ProgressReader> | undefined;
  const reader = (): Promise<ProgressReader> =>
    (loading ??= import("./progress-reader.ts").then((module) => new module.ProgressReader(settings, deps)));
  const service = implement(
    RulerService,
    {
      listRuleStatuses: async (_, context) =>
        (await reader()).statuses(singleTenant(context), context.signal),
    },
    { roles: "read", readMaxBytes: 32 * 2 ** 10 },
  );
  const routes: Routes = (app) => {
    app.get("/api/v1/rules/metrics", needs("read"), async (request, reply) => {
      const tenant = onlyTenant(callerOf(request.raw).requireTenants());
      if (!settings.enabled)
        throw new NotFoundError(
          "this server does not evaluate recording rules; start it with -ruler.enabled",
        );
      const gone = new AbortController();
      reply.raw.once("close", () => gone.abort(new CanceledError("the client disconnected")));
      const text = await (await reader()).exposition(tenant, gone.signal);
      return await reply.type("text/plain; version=0.0.4; charset=utf-8").send(text);
    });
  };
  return { service, routes };
}
