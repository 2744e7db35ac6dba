/*
 * A transcript is a shell session in a text file: lines that start with `$ ` are commands, and the
 * lines after each are its output. Lines from standard error start with `! `. To accept new output,
 * run the test with UPDATE_GOLDEN=1, and review the difference.
 */
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { cleanEnvironment } from "../../support/clean-environment.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");

/** The command line that starts Hearth. */
export const HEARTH = [process.execPath, process.env["SERVER_BUNDLE"] ?? join(ROOT, "scripts", "start.mjs")];

export interface Session {
  readonly cwd: string;
  readonly env?: NodeJS.ProcessEnv;
  /** Replaces what differs from run to run. */
  readonly masks?: readonly (readonly [string | RegExp, string])[];
  readonly program?: readonly string[];
}

/** Runs a transcript's commands in order. Returns the file's text, and the same for this run. */
export async function replay(name: string, session: Session): Promise<{ got: string; want: string }> {
  const path = join(import.meta.dirname, "golden", `${name}.txt`);
  const want = readFileSync(path, "utf8");
  const steps: string[] = [];
  for (const line of want.split("\n").filter((each) => each.startsWith("$ ")))
    steps.push(`${line}\n${await outputOf(line.slice(2), session)}`);
  const got = steps.join("\n");
  if (process.env["UPDATE_GOLDEN"] === undefined) return { got, want };
  writeFileSync(path, got);
  return { got, want: got };
}

async function outputOf(line: string, { cwd, env, masks = [], program = HEARTH }: Session): Promise<string> {
  const script = `set -o pipefail; hearth() { ${program.map((word) => `'${word}'`).join(" ")} "$@"; }; ${line}`;
  const variables = {
    PROFILES: join(ROOT, "test", "fixtures", "profiles", "files"),
    TESTS: import.meta.dirname,
    TZ: "UTC",
  };
  const options = { cwd, env: { ...cleanEnvironment(), ...variables, ...env, npm_package_name: undefined } };
  const output = await new Promise<string>((resolve) => {
    execFile("bash", ["-c", script], options, (error, stdout, stderr) =>
      resolve(stdout + stderr.replaceAll(/^(?=.)/gmu, "! ") + (error ? `[exit code ${error.code}]\n` : "")),
    ).stdin?.end();
  });
  const common = [
    ["npm start --", "hearth"],
    [program.at(-1)!, "hearth"],
    [cwd, "."],
  ] as const;
  return [...common, ...masks].reduce((text, [pattern, mask]) => text.replaceAll(pattern, mask), output);
}

export const FILE_MASKS: NonNullable<Session["masks"]> = [
  [/\b[\da-f]{8}(?= +never)/gu, "HASH    "],
  [/(?<=ok +)\d+ ms/gu, "N ms"],
  // On a slow machine, starting and ending Node outweigh the short program that is profiled.
  [/^(?:! )?warning: The profile covers .*\n/gmu, ""],
];
