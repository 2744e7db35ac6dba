import { Code, type HandlerContext, type ServiceImpl } from "@connectrpc/connect";
import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";
import { type Health, HealthCheckRequestSchema } from "@hearth/proto/grpc/health/v1";

import { HealthStatus, healthService } from "./health.ts";

it("allows a thousand concurrent health watches", async () => {
  const { implementation } = healthService(new HealthStatus(), new AbortController().signal);
  const { watch } = implementation as unknown as ServiceImpl<typeof Health>;
  const begin = async (signal: AbortSignal): Promise<AsyncIterator<unknown>> => {
    const responses = watch(create(HealthCheckRequestSchema), { signal } as HandlerContext);
    const iterator = responses[Symbol.asyncIterator]();
    await iterator.next();
    return iterator;
  };
  const [first, others] = [new AbortController(), new AbortController()];
  const watching = await begin(first.signal);
  await Promise.all(Array.from({ length: 999 }, () => begin(others.signal)));
  await expect(begin(others.signal)).rejects.toMatchObject({ code: Code.ResourceExhausted });
  first.abort();
  await watching.next();
  await begin(others.signal);
  others.abort();
});
