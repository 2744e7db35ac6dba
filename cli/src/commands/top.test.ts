import { describe, expect, it } from "@jest/globals";
import { runInProcess } from "../../test/run-in-process.ts";

async function top(stacks: readonly string[], ...flags: string[]): Promise<string> {
  return (await runInProcess(["top", "-", ...flags], { stdin: `${stacks.join("\n")}\n` })).stdout;
}

const NODE = [
  ":(idle):0 50",
  ":Node.js:0;:Non JS threads activity:0 10",
  "a.js:buy:1;node_modules/db/a.js:find:1 40",
];

describe("top", () => {
  it("sets idle frames aside, says so, and keeps them in the total", async () => {
    const output = await top(NODE);
    expect(output).toMatch(/50.0% in idle frames and 10.0% on Node.js's.*40.0%.*buy/su);
    expect(output).not.toContain("(idle)");
  });

  it.each([
    { search: "LOCK|^json", want: "70.0%" },
    { search: "(*Mutex).Lock", want: "50.0%" },
    { search: "(*Mutex).Lock|rea?d$", want: "80.0%" },
  ])("searches for $search", async ({ search, want }) => {
    const stacks = ["main;sync.(*Mutex).Lock 50", "main;json.Marshal 20", "main;os.Read 30"];
    expect(await top(stacks, "--search", search)).toContain(`(${want})`);
  });

  it("ranks libraries", async () => {
    expect(await top(NODE, "--libraries")).toMatch(/LIBRARY\n *40.0%.* db\n$/u);
  });

  it.each([
    { name: "on request", stacks: NODE, flags: ["--idle"] },
    { name: "in a search", stacks: NODE, flags: ["--search", "idle"] },
    { name: "if there is nothing else", stacks: NODE.slice(0, 2), flags: [] },
  ])("lists idle frames $name", async ({ stacks, flags }) => {
    expect(await top(stacks, ...flags)).toContain("(idle)");
  });

  it.each([
    [
      "java/lang/Thread.run",
      "java/util/concurrent/ThreadPoolExecutor.getTask;",
      "com/acme/Cart.buy",
      "jdk/internal/misc/Unsafe.park",
    ],
    [
      "site-packages/waitress/task.py:ThreadedTaskDispatcher.handler_thread",
      "",
      "site-packages/flask/app.py:buy",
      "lib/python3/threading.py:Condition.wait",
    ],
  ])("tells a wait for work from one in a request under %s", async (thread, pool, handler, wait) => {
    const output = await top([`${thread};${pool}${wait} 70`, `${thread};${handler};${wait} 30`]);
    expect(output).toMatch(/70.0% in idle frames.*30.0%/su);
  });
});
