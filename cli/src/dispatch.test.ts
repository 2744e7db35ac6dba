import { describe, expect, it } from "@jest/globals";
import { FailedPreconditionError } from "@hearth/errors";
import { runInProcess } from "../test/run-in-process.ts";
import { COMMANDS, type CommandTable } from "./command-table.ts";
import { UsageError, type Command } from "./command.ts";

const hearth = (line: string, table?: CommandTable) => runInProcess(line.split(" "), { table });

const rowOf = (run: Command) => ({ group: "Test", summary: "a summary", load: async () => ({ run }) });
const failing = (reason: Error) => rowOf(() => Promise.reject(reason));
const TABLE: CommandTable = {
  unused: {
    group: "Test",
    summary: "never loaded",
    load: () => Promise.reject(new Error("loaded needlessly")),
  },
  "say it": rowOf(async ({ argv, host }) => {
    host.stdout.write(argv.join(" "));
    return 7;
  }),
  misused: failing(new UsageError("wrong flag")),
  rejected: failing(new FailedPreconditionError("not now")),
  broken: failing(new TypeError("a bug")),
};
const unknown = (name: string, advice = "see npm start -- --help"): string =>
  `hearth: unknown command "${name}"; ${advice}\n`;

describe("dispatch", () => {
  it.each([
    { line: "say it --loud twice", want: { exitCode: 7, stdout: "--loud twice" } },
    { line: "help say it", want: { exitCode: 7, stdout: "--help" } },
    { line: "misused", want: { exitCode: 2, stderr: "misused: wrong flag\n" } },
    { line: "rejected", want: { exitCode: 3, stderr: "rejected: not now\n" } },
    {
      line: "rejected --json",
      want: { exitCode: 3, stdout: '{"error":{"message":"not now"}}\n', stderr: "rejected: not now\n" },
    },
    { line: "rejected -- node app.js --json", want: { exitCode: 3, stderr: "rejected: not now\n" } },
    {
      line: "broken",
      want: { exitCode: 3, stderr: expect.stringMatching(/^broken: TypeError: a bug\n +at /u) },
    },
    { line: "say", want: { exitCode: 2, stdout: expect.stringMatching(/say it +a summary/u) } },
    { line: "reject", want: { exitCode: 2, stderr: unknown("reject", 'did you mean "rejected"?') } },
    { line: "constructor", want: { exitCode: 2, stderr: unknown("constructor") } },
    { line: "help nothing", want: { exitCode: 2, stderr: unknown("nothing") } },
    {
      line: "-no-such-flag",
      want: { exitCode: 2, stderr: expect.stringMatching(/^hearth: invalid settings/u) },
    },
  ])("responds to $line with exit code $want.exitCode", async ({ line, want }) => {
    expect(await hearth(line, TABLE)).toEqual({ stdout: "", stderr: "", ...want });
  });

  it.each(["help", "help --help", "--help", "-help", "-h"])("lists the commands for %s", async (line) => {
    const stdout = expect.stringMatching(
      / \[flags\] +runs the server.*\n\nTest:\n +unused +never loaded\n +say it /u,
    );
    expect(await hearth(line, TABLE)).toEqual({ exitCode: 0, stdout, stderr: "" });
  });
});

describe("the help", () => {
  it.each(["-help", "-h"])("is the same for %s as for --help", async (line) => {
    expect(await hearth(line)).toEqual(await hearth("--help"));
  });

  it.each(["serve --help", "help serve", "-help-all"])("lists the server's flags for %s", async (line) => {
    expect((await hearth(line)).stdout).toMatch(/^Flags of the server:/u);
  });
});

describe("every command", () => {
  const names = Object.keys(COMMANDS).filter((name) => name !== "serve");
  it.each(names)("has help with examples that fits into 80 columns: %s", async (name) => {
    const { stdout, ...rest } = await hearth(`help ${name}`);
    expect(rest).toEqual({ exitCode: 0, stderr: "" });
    expect(stdout).toMatch(new RegExp(`^Usage: npm start -- ${name} .*--json.*\\nExamples:\\n`, "su"));
    const lines = stdout.replaceAll("npm start --", "hearth").split("\n");
    expect(lines.filter((line) => line.length > 80)).toEqual([]);
  });

  it("does not repeat a token in an error", async () => {
    const { stderr } = await hearth(`top x --tokn=hearth_${"a".repeat(64)}`);
    expect(stderr).toMatch(/^top: unknown option '--tokn=hearth_…'/u);
  });
});
