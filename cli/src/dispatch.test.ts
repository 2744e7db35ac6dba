import { describe, expect, it } from "@jest/globals";
import { FailedPreconditionError } from "@hearth/errors";
import { COMMANDS, type CommandTable } from "./command-table.ts";
import { UsageError, type Command } from "./command.ts";
import { dispatch } from "./dispatch.ts";

async function hearth(line: string, table?: CommandTable) {
  const printed = { stdout: "", stderr: "" };
  const output = (name: keyof typeof printed) => ({
    write: (text: string) => (printed[name] += text),
    on: () => undefined,
  });
  const host = { stdout: output("stdout"), stderr: output("stderr"), env: {}, cwd: () => "/" };
  const exitCode = await dispatch(line.split(" "), host as unknown as NodeJS.Process, table);
  return { exitCode, ...printed };
}

const rowOf = (run: Command) => ({ summary: "a summary", load: async () => ({ run }) });
const failing = (reason: Error) => rowOf(() => Promise.reject(reason));
const TABLE: CommandTable = {
  unused: { summary: "never loaded", load: () => Promise.reject(new Error("loaded needlessly")) },
  "say it": rowOf(async ({ argv, host }) => {
    host.stdout.write(argv.join(" "));
    return 7;
  }),
  misused: failing(new UsageError("wrong flag")),
  refused: failing(new FailedPreconditionError("not now")),
  broken: failing(new TypeError("a bug")),
};
const unknown = (name: string): string =>
  `hearth: unknown command "${name}"; the commands are: unused, say it, misused, refused, broken\n`;

describe("dispatch", () => {
  it.each([
    { line: "say it --loud twice", want: { exitCode: 7, stdout: "--loud twice" } },
    { line: "help say it", want: { exitCode: 7, stdout: "--help" } },
    { line: "misused", want: { exitCode: 2, stderr: "misused: wrong flag\n" } },
    { line: "refused", want: { exitCode: 1, stderr: "refused: not now\n" } },
    {
      line: "broken",
      want: { exitCode: 1, stderr: expect.stringMatching(/^broken: TypeError: a bug\n +at /u) },
    },
    { line: "say", want: { exitCode: 2, stderr: unknown("say") } },
    { line: "constructor", want: { exitCode: 2, stderr: unknown("constructor") } },
    { line: "help nothing", want: { exitCode: 2, stderr: unknown("nothing") } },
    {
      line: "-no-such-flag",
      want: { exitCode: 2, stderr: expect.stringMatching(/^hearth: invalid settings/u) },
    },
  ])("answers $line with exit code $want.exitCode", async ({ line, want }) => {
    expect(await hearth(line, TABLE)).toEqual({ stdout: "", stderr: "", ...want });
  });

  it.each(["help", "help --help", "--help", "-help", "-help-all"])(
    "lists the commands for %s",
    async (line) => {
      const stdout = expect.stringMatching(
        / \[flags\] +run the server\n.* unused +never loaded\n.* say it /u,
      );
      expect(await hearth(line, TABLE)).toEqual({ exitCode: 0, stdout, stderr: "" });
    },
  );
});

describe("every command", () => {
  it.each(Object.keys(COMMANDS))("has its own help: %s", async (name) => {
    const stdout = expect.stringMatching(new RegExp(`^Usage of ${name}:`, "u"));
    expect(await hearth(`help ${name}`)).toEqual({ exitCode: 0, stdout, stderr: "" });
  });
});
