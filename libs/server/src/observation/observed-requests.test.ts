import type { IncomingMessage } from "node:http";

import { Code } from "@connectrpc/connect";
import { ManualClock } from "@hearth/testing";
import { expect, it, jest } from "@jest/globals";

import { loggingOutages } from "./observed-requests.ts";

it("logs the reason of a 503, and counts its repetitions", async () => {
  const clock = new ManualClock();
  const warn = jest.fn();
  const observer = loggingOutages(undefined, { clock, logger: { warn } });
  const respond = (path: string, code: Code, message: string) =>
    observer({} as IncomingMessage, path)?.({ code, message });
  respond("/ready", Code.Unavailable, "starting");
  respond("/ingest", Code.InvalidArgument, "wrong");
  for (const message of ["a", "a", "a", "b"]) respond("/ingest", Code.Unavailable, message);
  await clock.advance(10_000);
  respond("/ingest", Code.Unavailable, "b");
  expect(warn.mock.calls.map(([, fields]) => fields)).toEqual([
    { path: "/ingest", problem: "a" },
    { path: "/ingest", problem: "b", skipped: 2 },
    { path: "/ingest", problem: "b" },
  ]);
});
