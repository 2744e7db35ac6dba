import { expect, it, jest } from "@jest/globals";

import { runInProcess } from "../../../cli/test/run-in-process.ts";
import { startServer } from "../../ui/harness/servers.ts";
import { connectAssistant } from "./mcp-clients.ts";

/** This is 33 days before the server's clock. */
const RANGE = { from: "2026-02-05T18:00Z", to: "2026-02-05T19:00Z" };

jest.setTimeout(120_000);

it.each([
  { name: "find an old profile by default", flags: [], want: "oldFunction" },
  {
    name: "name the limit that hides it",
    flags: ["-querier.max-query-lookback=31d"],
    want: "max_query_lookback",
  },
])("the command and an assistant $name", async ({ flags, want }) => {
  await using server = await startServer(["-validation.reject-older-than=0", ...flags]);
  const from = Date.parse(RANGE.from) / 1000 + 60;
  await fetch(`${server.url}/ingest?name=shop&from=${from}&until=${from + 10}`, {
    method: "POST",
    body: "oldFunction 100",
  });
  const { stdout, stderr } = await runInProcess([
    "top",
    "shop",
    `--from=${RANGE.from}`,
    `--to=${RANGE.to}`,
    `--url=${server.url}`,
  ]);
  expect(stdout + stderr).toContain(want);
  await using assistant = await connectAssistant(server.url, { generation: "current", transport: "http" });
  expect((await assistant.call("explain_service", { service: "shop", ...RANGE })).text).toContain(want);
});
