import { ManualClock } from "@hearth/testing";
import { expect, it } from "@jest/globals";

import { NEVER_ABORTED } from "../command.ts";
import { withProgress } from "./connection.ts";
import type { Fetch } from "./server-api.ts";

it.each([
  { name: "its parts", body: '{"readCount":8,"finishedCount":3}', want: "3 of 8 parts (1 s)" },
  { name: "only the time, if another frontend responds", body: "{}", want: "(1 s)" },
  { name: "only the time, if a proxy responds", body: "<html>", want: "(1 s)" },
])("an exact query shows $name", async ({ body, want }) => {
  const clock = new ManualClock();
  const [response, shown] = [Promise.withResolvers<Response>(), Promise.withResolvers<string>()];
  const ids: (string | null)[] = [];
  const fetch: Fetch = async (target, { headers, method }) => {
    ids.push(headers["x-hearth-query-id"] ?? new URL(target).searchParams.get("id"));
    return method === "GET" ? new Response(body) : await response.promise;
  };
  const address = { url: "http://hearth", tenant: "", token: "" };
  const request = { method: "POST", headers: { "x-hearth-exact": "true" }, signal: NEVER_ABORTED };
  const running = withProgress({ address, fetch }, clock, shown.resolve)(address.url, request);
  await clock.advance(1000);
  expect(await shown.promise).toBe(`Reading all samples… ${want}`);
  response.resolve(new Response());
  await running;
  await clock.advance(5000);
  expect(ids).toEqual([expect.any(String), ids[0]]);
});
