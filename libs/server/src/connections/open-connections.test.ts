import { expect, it } from "@jest/globals";

import { type OpenConnection, OpenConnections } from "./open-connections.ts";

/**
 * Plays steps on a limit of three, and returns the connections that were closed. The step `a` opens a
 * connection. `a waits` and `a stalls` begin a request that waits for the server or for its client,
 * `a asks` is a whole request, and `a leaves` closes the connection.
 */
function closedAfter(steps: string): string[] {
  const open = new OpenConnections(3);
  const connections = new Map<string, OpenConnection>();
  const closed: string[] = [];
  for (const step of steps.split(", ")) {
    const [name = "", action] = step.split(" ");
    const connection = connections.get(name) ?? open.add(() => closed.push(name));
    connections.set(name, connection);
    if (action === "leaves") open.delete(connection);
    else if (action === "asks") open.begin(connection, () => true)();
    else if (action) open.begin(connection, () => action === "waits");
  }
  return closed;
}

it.each([
  { name: "nothing within the limit", steps: "a, b, c, a leaves, d", want: [] },
  { name: "the oldest connections", steps: "a, b, c, d, e", want: ["a", "b"] },
  { name: "by the age of the last request", steps: "a, b, c, a asks, d", want: ["b"] },
  { name: "no connection that waits for the server", steps: "a waits, b, c, d", want: ["b"] },
  { name: "no connection on which any request waits", steps: "a waits, a stalls, b, c, d", want: ["b"] },
  { name: "a connection that waits for its client", steps: "a stalls, b, c, d", want: ["a"] },
  { name: "a connection whose request is over", steps: "a asks, b, c, d", want: ["a"] },
  { name: "the new connection if all others wait", steps: "a waits, b waits, c waits, d", want: ["d"] },
  { name: "a connection only once", steps: "a, b, c, d, a asks, e", want: ["a", "b"] },
])("closes $name", ({ steps, want }) => {
  expect(closedAfter(steps)).toEqual(want);
});
