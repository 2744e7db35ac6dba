import { createClient } from "@connectrpc/connect";
import { defaultsOf } from "@hearth/config";
import { QueryBackendService } from "@hearth/proto/hearth/query/v1";
import { implement } from "@hearth/rpc";
import { remainingMs, systemClock } from "@hearth/runtime";
import { noopLogger } from "@hearth/telemetry";
import { expect, it } from "@jest/globals";

import { ProcessContext } from "./process-context.ts";
import { schemas } from "./settings.ts";

it.each([
  { queryTimeoutMs: 30_000, exactTimeoutMs: 30_000, minutes: 1 },
  { queryTimeoutMs: 60_000, exactTimeoutMs: 1_200_000, minutes: 21 },
  { queryTimeoutMs: 300_000, exactTimeoutMs: 30_000, minutes: 10 },
])("a call within the process has $minutes min if a query has $queryTimeoutMs ms", async (row) => {
  const settings = {
    server: defaultsOf(schemas.server),
    distributor: defaultsOf(schemas.distributor),
    queryFrontend: row,
  };
  const backend = implement(QueryBackendService, {
    invoke: (_, { signal }) => ({ usage: { total: remainingMs(signal) } }),
  });
  const context = { settings, clock: systemClock, logger: noopLogger, services: [backend] };
  const client = createClient(QueryBackendService, ProcessContext.prototype.inProcess.call(context));
  expect(Math.round((await client.invoke({})).usage!.total / 60_000)).toBe(row.minutes);
});
