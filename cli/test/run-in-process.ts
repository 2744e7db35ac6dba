import { Readable, Writable } from "node:stream";
import type { CommandTable } from "../src/command-table.ts";
import { dispatch } from "../src/dispatch.ts";

export interface RunOptions {
  readonly env?: NodeJS.ProcessEnv;
  readonly cwd?: string;
  readonly stdin?: string;
  /** Makes standard output a terminal of this width. */
  readonly columns?: number;
  readonly table?: CommandTable | undefined;
}

/** Runs a command with a process that only collects its output. */
export async function runInProcess(argv: readonly string[], options: RunOptions = {}) {
  const { env = {}, cwd = "/", stdin = "", columns, table } = options;
  const printed = { stdout: "", stderr: "" };
  const output = (name: keyof typeof printed) =>
    new Writable({
      write(chunk: Buffer, _, done) {
        printed[name] += chunk.toString();
        done();
      },
    });
  const stdout = Object.assign(output("stdout"), { isTTY: columns !== undefined, columns });
  const host = {
    stdin: Readable.from([Buffer.from(stdin)]),
    stdout,
    stderr: Object.assign(output("stderr"), { isTTY: stdout.isTTY }),
    env,
    pid: 1,
    cwd: () => cwd,
    once: () => undefined,
  };
  const exitCode = await dispatch(argv, host as unknown as NodeJS.Process, table);
  return { exitCode, ...printed };
}
