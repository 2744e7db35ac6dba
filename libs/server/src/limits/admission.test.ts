import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";

import { expect, it } from "@jest/globals";

import { admission } from "./admission.ts";
import { STARTS_PER_ITERATION } from "./request-scheduler.ts";

it.each([
  { url: "/ready", httpVersionMajor: 1, startsAtOnce: true },
  { url: "/prefix/live?verbose", httpVersionMajor: 1, startsAtOnce: true },
  { url: "/ready", httpVersionMajor: 2, startsAtOnce: false },
  { url: "/ingest?name=/ready", httpVersionMajor: 1, startsAtOnce: false },
])("only a probe passes a flood: %j", ({ startsAtOnce, ...head }) => {
  const admit = admission(undefined);
  const send = (fields: typeof head): boolean => {
    const request = Object.assign(new IncomingMessage(new Socket()), fields);
    let hasBegun = false;
    admit(request, new ServerResponse(request), "", () => (hasBegun = true));
    return hasBegun;
  };
  for (let i = 0; i < STARTS_PER_ITERATION; i++) send({ url: "/", httpVersionMajor: 1 });
  expect(send(head)).toBe(startsAtOnce);
});
