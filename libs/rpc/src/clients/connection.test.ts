import { createClient } from "@connectrpc/connect";
import { expect, it } from "@jest/globals";
import { UnavailableError } from "@hearth/errors";
import { TenantService } from "@hearth/proto/hearth/metastore/v1";
import { ManualClock } from "@hearth/testing";

import { inProcessTransport } from "../in-process-transport.ts";
import { errorInterceptor } from "../server-interceptors.ts";
import { noopLogger } from "@hearth/telemetry";
import { implement } from "../service-registration.ts";
import { Connection } from "./connection.ts";

it("reaches a process directly while its other calls have opened the breaker", async () => {
  const service = implement(TenantService, {
    getTenant: () => Promise.reject(new UnavailableError("no leader")),
    getTenants: () => ({ tenants: ["acme"] }),
  });
  const transport = {
    ...inProcessTransport([service], [errorInterceptor(noopLogger)]),
    async [Symbol.asyncDispose]() {},
  };
  const connection = new Connection({ id: "a:1", host: "a", port: 1 }, transport, new ManualClock());
  const client = createClient(TenantService, connection);
  for (let call = 0; call < 20; call++) await client.getTenant({}).catch(() => {});
  await expect(client.getTenants({})).rejects.toThrow("circuit breaker is open");
  expect(await createClient(TenantService, connection.direct).getTenants({})).toMatchObject({
    tenants: ["acme"],
  });
});
