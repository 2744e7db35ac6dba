import { Readable } from "node:stream";

import { Code, createContextValues, type StreamRequest } from "@connectrpc/connect";
import { expect, it, jest } from "@jest/globals";
import { RaftTransportService } from "@hearth/proto/hearth/raft/v1";
import type { Logger } from "@hearth/telemetry";

import { errorInterceptor } from "./error-interceptor.ts";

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
