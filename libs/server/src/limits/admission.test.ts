import { EventEmitter } from "node:events";
import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";

import { describe, expect, it } from "@jest/globals";

import { admission, RequestScheduler, STARTS_PER_ITERATION } from "./admission.ts";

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

interface Sent {
  readonly address?: string;
  readonly tenant?: string;
  readonly url?: string;
  readonly isGone?: boolean;
}

/**
 * Submits all requests at once, and returns them grouped by the event loop iteration in which they
 * were started.
 */
async function startedByIteration(all: readonly Sent[]): Promise<Sent[][]> {
  const scheduler = new RequestScheduler();
  const started: Sent[][] = [[]];
  for (const sent of all) {
    const { address: remoteAddress, tenant = "", url, isGone: destroyed = false } = sent;
    const request = { socket: { remoteAddress }, url };
    const response = Object.assign(new EventEmitter(), { destroyed }) as ServerResponse;
    scheduler.add(request as unknown as IncomingMessage, response, tenant, () => started.at(-1)!.push(sent));
  }
  do {
    started.push([]);
    await new Promise((resolve) => setImmediate(resolve));
  } while (started.at(-1)!.length > 0);
  return started.slice(0, -1);
}

describe("concurrent requests", () => {
  it("start in small groups, in order of arrival", async () => {
    const all = Array.from({ length: STARTS_PER_ITERATION * 2 + 1 }, (_, index) => ({ url: `/?${index}` }));
    const started = await startedByIteration(all);
    expect(started.map(({ length }) => length)).toEqual([STARTS_PER_ITERATION, STARTS_PER_ITERATION, 1]);
    expect(started.flat()).toEqual(all);
  });

  it.each([
    { of: "another address", other: { address: "b", tenant: "a", url: "/a" } },
    { of: "another tenant", other: { address: "a", tenant: "b", url: "/a" } },
    { of: "another path", other: { address: "a", tenant: "a", url: "/b" } },
  ])("do not delay a request from $of", async ({ other }) => {
    const flood = Array.from({ length: STARTS_PER_ITERATION * 10 }, () => ({
      address: "a",
      tenant: "a",
      url: "/a",
    }));
    const started = await startedByIteration([...flood, other]);
    expect(started[1]).toContain(other);
  });

  it("do not delay another tenant by coming from many addresses", async () => {
    const flood = Array.from({ length: STARTS_PER_ITERATION * 10 }, (_, index) => ({ address: `a${index}` }));
    const other = { tenant: "b" };
    expect((await startedByIteration([...flood, other]))[1]).toContain(other);
  });

  it("do not start if their client has disconnected", async () => {
    const gone = Array.from({ length: STARTS_PER_ITERATION * 3 }, () => ({ isGone: true }));
    const last = { url: "/last" };
    const started = await startedByIteration([...gone, last]);
    expect(started.flat()).toEqual([...gone.slice(0, STARTS_PER_ITERATION), last]);
  });
});
