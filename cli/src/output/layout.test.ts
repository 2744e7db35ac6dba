import { describe, expect, it } from "@jest/globals";
import stringWidth from "string-width";
import { runInProcess } from "../../test/run-in-process.ts";
import { markdown } from "./markdown.ts";

const top = async (
  stdin: string,
  options: Parameters<typeof runInProcess>[1] = {},
  flag = "--functions",
): Promise<string> => (await runInProcess(["top", "-", flag], { ...options, stdin })).stdout;

describe("a table", () => {
  it.each([
    { where: "a pipe", options: {}, want: { hasBars: false, hasColor: false } },
    { where: "a terminal", options: { columns: 80 }, want: { hasBars: true, hasColor: true } },
    {
      where: "a terminal with NO_COLOR",
      options: { columns: 80, env: { NO_COLOR: "1" } },
      want: { hasBars: true, hasColor: false },
    },
  ])("in $where has $want", async ({ options, want }) => {
    const text = await top("main;parse 3\nmain;flush 1\n", options);
    expect({ hasBars: text.includes("█"), hasColor: text.includes("\u001B") }).toEqual(want);
  });

  it.each([60, 80])("fits into %d columns, whatever the width of its characters", async (columns) => {
    const text = await top(`main;start${"界".repeat(90)}end 3\nmain;flush 1\n`, { columns });
    expect(Math.max(...text.split("\n").map((line) => stringWidth(line)))).toBeLessThanOrEqual(columns);
    expect(text).toMatch(/start界+…界*end/u);
  });

  it("tells functions of the same short name apart", async () => {
    expect(await top("main;/a/x.py:run 3\nmain;/b/y.py:run 1\nmain;/b/y.py:stop 1\n")).toMatch(
      /\/a\/x\.py:run\n.*\/b\/y\.py:run\n.* stop\n/u,
    );
  });
});

it("clears the line of progress before an error", async () => {
  const { stderr } = await runInProcess(["top", "-"], { columns: 80 });
  expect(stderr).toContain("Reading -…\r\u001B[Ktop: ");
});

describe("a hostile name", () => {
  const name = "a\u001B]0;title\u0007\u009B2J\u202Eb";

  it.each(["--functions", "--json"])("has no control characters with %s", async (flag) => {
    const profile = {
      nodes: [{ id: 1, callFrame: { functionName: name }, hitCount: 1 }],
      startTime: 0,
      endTime: 1000,
    };
    expect(await top(JSON.stringify(profile), {}, flag)).toMatch(/^[ -~\n]*2J[ -~\n]*$/u);
  });

  it("cannot add links or cells to Markdown", () => {
    const cells = [{ kind: "value", text: "`[a](b)|" } as const, "![c](http://d) @e"];
    const table = {
      type: "table",
      noun: "row",
      rowCount: 1,
      columns: [{ title: "" }, { title: "" }],
      rows: [{ cells }],
    } as const;
    expect(markdown("", { blocks: [table], data: {} })).toContain(
      "| `'[a](b)\\|` | !\\[c\\](http\\://d) \\@e |",
    );
  });
});
