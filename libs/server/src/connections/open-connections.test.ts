import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { type ConnectionCapacity, OpenConnections } from "./open-connections.ts";
import { UNAUTHENTICATED } from "../limits/unauthenticated.ts";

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
