import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";

import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { type RunningServer, startServer } from "../../test/support/start-server.ts";
import { UNAUTHENTICATED } from "../access/callers.ts";
import { defaultLimits } from "../index.ts";
import { type ConnectionCapacity, OpenConnections } from "./open-connections.ts";

type State = "idle" | "stalled" | "working";

interface Caller {
  readonly fairnessKey?: string;
  readonly address?: string;
  readonly state?: State;
}

/** Every connection and every request takes one byte. */
function limitedTo(capacity: Partial<ConnectionCapacity>) {
  const open = new OpenConnections({ maxConnections: Infinity, maxConnectionBytes: Infinity, ...capacity });
  const evicted: string[] = [];
  function connect(
    name: string,
    { fairnessKey = UNAUTHENTICATED, address = "a", state = "stalled" }: Caller = {},
  ) {
    const connection = open.add(address, 1, () => evicted.push(name));
    connection.establish(0);
    const request = (of: string): (() => void) =>
      connection.begin({
        fairnessKey: of,
        sizeBytes: 1,
        waitsForServer: () => state === "working",
        evict: () => evicted.push(`request of ${of}`),
      });
    const end = request(fairnessKey);
    if (state === "idle") end();
    return { connection, request };
  }
  return { open, connect, evicted };
}

const times = (count: number, action: (index: number) => unknown): void =>
  Array.from({ length: count }).forEach((_, index) => action(index));

describe.each([
  { limit: "number", capacity: { maxConnections: 40 } },
  { limit: "memory", capacity: { maxConnectionBytes: 80 } },
])("at the limit on $limit", ({ capacity }) => {
  it.each(["idle", "stalled", "working"] as const)(
    "%s unauthenticated clients displace only each other",
    (state) => {
      const { connect, evicted } = limitedTo(capacity);
      times(30, () => connect("agent", { fairnessKey: "blue", state: "idle" }));
      times(200, (i) => connect("unauthenticated", { address: `${i}`, state }));
      expect(new Set(evicted)).toEqual(new Set(["unauthenticated"]));
    },
  );

  it.each(["idle", "stalled", "working"] as const)("a tenant's %s flood lets others in", (state) => {
    const { connect, evicted } = limitedTo(capacity);
    times(5, () => connect("agent", { fairnessKey: "blue", state: "idle" }));
    times(100, () => connect("flood", { fairnessKey: "red", state }));
    connect("probe");
    times(100, () => connect("flood", { fairnessKey: "red", state }));
    expect(new Set(evicted)).toEqual(new Set(["flood"]));
  });

  it("a probe that waits for its response outlasts unauthenticated clients that hold connections", () => {
    const { connect, evicted } = limitedTo(capacity);
    connect("probe", { state: "working" });
    times(100, (i) => connect("unauthenticated", { address: `${i}` }));
    expect(new Set(evicted)).toEqual(new Set(["unauthenticated"]));
  });

  it("one address doesn't displace the others", () => {
    const { connect, evicted } = limitedTo(capacity);
    connect("probe", { address: "b" });
    times(60, () => connect("flood"));
    expect(new Set(evicted)).toEqual(new Set(["flood"]));
  });

  it("many addresses don't displace a new caller that holds more than each of them", () => {
    const { connect, evicted } = limitedTo(capacity);
    times(100, (i) => connect("flood", { address: `${i}`, state: "idle" }));
    connect("probe");
    times(2, (i) => connect("flood", { address: `${i}`, state: "idle" }));
    expect(new Set(evicted)).toEqual(new Set(["flood"]));
  });
});

it("keeps the probes that pile up while the server is slow, however many unauthenticated clients come and go", () => {
  const { connect, evicted } = limitedTo({ maxConnectionBytes: 400 });
  times(5, () => connect("probe", { state: "working" }));
  times(2_000, (i) => connect("unauthenticated", { address: `${i}` }));
  expect(new Set(evicted)).toEqual(new Set(["unauthenticated"]));
});

it("gives unauthenticated clients a quarter of the memory, even if the rest is free", () => {
  const { connect, evicted } = limitedTo({ maxConnectionBytes: 80 });
  times(11, (i) => connect(`${i}`));
  expect(evicted).toEqual(["0"]);
});

it("lends half of the memory to unfinished handshakes, until somebody else needs it", () => {
  const { open, connect, evicted } = limitedTo({ maxConnectionBytes: 80 });
  times(41, (i) => open.add("a", 1, () => evicted.push(`${i}`)));
  expect(evicted).toEqual(["0"]);
  times(21, () => connect("agent", { fairnessKey: "blue" }));
  expect(evicted).toEqual(["0", "1", "2"]);
});

it("evicts a tenant's idle connections, then stalled ones, and last those that wait for us", () => {
  const { connect, evicted } = limitedTo({ maxConnections: 4 });
  for (const state of ["working", "stalled", "idle"] as const) connect(state, { fairnessKey: "red", state });
  times(3, () => connect("new", { fairnessKey: "red", state: "working" }));
  expect(evicted).toEqual(["idle", "stalled"]);
});

it.each([UNAUTHENTICATED, "red"])("evicts only the requests of %s on a proxy's connection", (fairnessKey) => {
  const { connect, evicted } = limitedTo({ maxConnectionBytes: 80 });
  const { request } = connect("proxy", { fairnessKey: "blue" });
  times(100, () => request(fairnessKey));
  expect(new Set(evicted)).toEqual(new Set([`request of ${fairnessKey}`]));
});

it("stays within its limits, and frees everything that ends", () => {
  const step = fc.record({
    fairnessKey: fc.constantFrom(UNAUTHENTICATED, "red", "blue"),
    later: fc.array(fc.constantFrom(UNAUTHENTICATED, "red", "blue")),
    state: fc.constantFrom<State>("idle", "stalled", "working"),
    moreBytes: fc.nat(20),
  });
  const property = fc.property(fc.array(step, { minLength: 10 }), (steps) => {
    const { connect, evicted } = limitedTo({ maxConnections: 5, maxConnectionBytes: 40 });
    const all = steps.map(({ later, moreBytes, ...first }) => {
      const { connection, request } = connect("old", first);
      connection.grow(moreBytes);
      later.forEach(request);
      return connection;
    });
    expect(all.filter(({ isOpen }) => isOpen).length).toBeLessThanOrEqual(5);
    for (const connection of all) connection.end();
    times(5, () => connect("new"));
    expect(evicted).not.toContain("new");
  });
  fc.assert(property);
});

const MAX_CONNECTIONS = 3;

const start = (): Promise<RunningServer> =>
  startServer({ settings: { limits: { ...defaultLimits, maxConnections: MAX_CONNECTIONS } } });

/** Opens a connection and leaves the server waiting for more data on it. */
type Open = (server: RunningServer) => Promise<{ readonly closed: Promise<unknown> }>;

const opened: readonly { readonly name: string; readonly open: Open }[] = [
  {
    name: "silent connections",
    async open({ port }) {
      const socket = connect(port, "127.0.0.1").on("error", () => undefined);
      await once(socket, "connect");
      return { closed: once(socket.resume(), "close") };
    },
  },
  {
    name: "connections with an incomplete request",
    async open({ port }) {
      const socket = connect(port, "127.0.0.1").on("error", () => undefined);
      await new Promise((resolve) => socket.write("GET /live HTTP/1.1\r\nHost", resolve));
      return { closed: once(socket.resume(), "close") };
    },
  },
  {
    name: "idle HTTP/1.1 connections",
    async open({ port }) {
      const socket = connect(port, "127.0.0.1").on("error", () => undefined);
      socket.write("GET /live HTTP/1.1\r\nHost: x\r\n\r\n");
      await once(socket, "data");
      return { closed: once(socket, "close") };
    },
  },
  {
    name: "idle HTTP/2 connections",
    async open({ baseUrl }) {
      const session = connectHttp2(baseUrl).on("error", () => undefined);
      await once(session, "remoteSettings");
      return { closed: once(session, "close") };
    },
  },
];

describe("a listener at its connection limit", () => {
  it.each(opened)("closes $name for new ones", async ({ open }) => {
    await using server = await start();
    const first = await open(server);
    for (let count = 1; count < MAX_CONNECTIONS; count++) await open(server);
    const response = await fetch(`${server.baseUrl}/live`);
    expect(response.status).toBe(200);
    await first.closed;
  });

  it("counts the closed connections, and logs a warning once a minute", async () => {
    await using server = await start();
    for (let count = 0; count < MAX_CONNECTIONS + 2; count++) await opened[2]!.open(server);
    const metrics = await server.registry.expose();
    expect(metrics.body).toContain('pyroscope_connections_cut_total{limit="count",authenticated="false"} 2');
    expect(server.events.map(({ message }) => message)).toEqual([
      expect.stringContaining("too many connections"),
    ]);
  });
});
