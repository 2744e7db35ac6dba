import { EventEmitter } from "node:events";

import { describe, expect, it } from "@jest/globals";

import { OpenConnections } from "./open-connections.ts";

class FakeConnection extends EventEmitter {
  readonly name: string;

  constructor(name: string) {
    super();
    this.name = name;
  }

  destroy(): void {
    this.emit("close");
  }
}

type State = "silent" | "idle" | "sending" | "answered";

function connectionsOf(all: readonly (readonly [name: string, address: string, state: State])[]) {
  const open = new OpenConnections();
  const cut: string[] = [];
  for (const [name, address, state] of all) {
    const connection = new FakeConnection(name);
    connection.once("close", () => cut.push(name));
    open.add(connection, address);
    if (state === "silent") continue;
    const response = new EventEmitter();
    open.begin(connection, { complete: state !== "sending" }, response);
    if (state === "idle") response.emit("close");
  }
  return { open, cut };
}

describe("the connection that is closed for a new one", () => {
  it.each([
    {
      rule: "is silent, idle or still sending its request, in this order, but never one whose request is being answered",
      all: [
        ["answered", "a", "answered"],
        ["sending", "a", "sending"],
        ["idle", "a", "idle"],
        ["silent", "a", "silent"],
      ],
      want: ["silent", "idle", "sending"],
    },
    {
      rule: "is the one that has been idle for longest",
      all: [
        ["1", "a", "idle"],
        ["2", "a", "idle"],
        ["3", "a", "idle"],
      ],
      want: ["1", "2", "3"],
    },
    {
      rule: "comes from the address with the most connections",
      all: [
        ["b1", "b", "silent"],
        ["a1", "a", "answered"],
        ["a2", "a", "idle"],
        ["a3", "a", "silent"],
      ],
      want: ["a3", "a2", "b1"],
    },
  ] as const)("$rule", ({ all, want }) => {
    const { open, cut } = connectionsOf(all);
    while (open.makeRoom());
    expect(cut).toEqual(want);
    expect(open.count).toBe(all.length - want.length);
  });
});
