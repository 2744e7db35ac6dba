import { Readable } from "node:stream";

import { Code, createContextValues, type StreamRequest } from "@connectrpc/connect";
import { NotLeaderError } from "@hearth/errors";
import { RaftTransportService } from "@hearth/proto/hearth/raft/v1";
import type { Logger } from "@hearth/telemetry";
import type { Caller } from "@hearth/tenancy";
import { expect, it, jest } from "@jest/globals";

import { callerKey } from "./call-context.ts";
import { errorInterceptor } from "./server-interceptors.ts";

it("does not log a server error when a client drops its request stream", async () => {
  const error = jest.fn();
  const request = {
    stream: true,
    method: RaftTransportService.method.deliver,
    signal: new AbortController().signal,
    contextValues: createContextValues(),
    message: new Readable().destroy(),
  } as unknown as StreamRequest;
  const handle = errorInterceptor({ error } as unknown as Logger)(async ({ message }) => {
    await Readable.from(message as AsyncIterable<unknown>).toArray();
    throw new Error("the stream ended normally");
  });

  await expect(handle(request)).rejects.toMatchObject({ code: Code.Canceled });
  expect(error).not.toHaveBeenCalled();
});

it.each([
  { caller: undefined, detailCount: 1 },
  { caller: {} as Caller, detailCount: 0 },
])("tells the leader's address only to other processes: $caller", async ({ caller, detailCount }) => {
  const contextValues = createContextValues().set(callerKey, caller);
  const request = { signal: new AbortController().signal, contextValues } as unknown as StreamRequest;
  const error = new NotLeaderError("no", { leader: { id: "a/0", address: "a:9099" } });
  const handle = errorInterceptor({} as Logger)(() => Promise.reject(error));
  await expect(handle(request)).rejects.toHaveProperty("details.length", detailCount);
});
