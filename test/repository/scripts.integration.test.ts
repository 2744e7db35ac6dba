/** Checks the npm scripts, and that the repository mentions only scripts that exist. */
import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";

import { describe, expect, it } from "@jest/globals";

const ROOT = join(import.meta.dirname, "..", "..");
const { scripts } = JSON.parse(read("package.json")) as { scripts: Record<string, string> };

/** The names that a script accepts as its first argument, as its help lists them. */
const NAMES: Record<string, readonly string[]> = {
  suite: listedBy("suite"),
  tools: listedBy("suite"),
  bench: [...listedBy("bench"), "micro"],
  generate: listedBy("generate"),
};

// These tables are plain JavaScript, which has no types.
const { helpOfSuite } = await import(join(ROOT, "scripts", "suites.mjs"));
const { helpOfBenchmark } = await import(join(ROOT, "scripts", "benchmarks.mjs"));
const HELP: Record<string, (name: string) => string | undefined> = {
  suite: helpOfSuite,
  bench: helpOfBenchmark,
};

describe("--help", () => {
  it.each(Object.keys(scripts).filter((name) => name !== "prestart"))("is handled by %s", (name) => {
    expect(run(name, "--help")).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/usage|^ +npm (?:run|test) /imu),
      stderr: "",
    });
  });

  const names = Object.keys(HELP).flatMap((script) =>
    NAMES[script]!.map((name): [string, string] => [script, name]),
  );
  const printsItsOwn = ([script, name]: [string, string]): boolean => HELP[script]!(name) === undefined;

  it.each(names.filter((each) => !printsItsOwn(each)))("is known for %s %s", (script, name) => {
    expect(HELP[script]!(name)).toContain(`npm run ${script} -- ${name}`);
  });

  // The scripts print all known texts in the same way, so one of each kind is enough.
  it.each([
    ...names.filter(printsItsOwn),
    ["suite", "slow"],
    ["suite", "fuzz"],
    ["bench", "raft"],
    ["bench", "tree"],
  ])("is handled by %s %s", (script, name) => {
    expect(run(script, `${name} --help`)).toEqual({
      status: 0,
      stdout: expect.stringContaining(`npm run ${script} -- ${name}`),
      stderr: "",
    });
  });
});

describe("a script that takes a name", () => {
  it.each(["suite", "bench", "tools"])("%s shows its help without one", (script) => {
    expect(run(script, "")).toEqual(run(script, "--help"));
  });

  it.each(Object.keys(NAMES))("%s rejects an unknown one, and says which exist", (script) => {
    const { status, stderr } = run(script, "constructor");
    expect(status).toBe(2);
    expect(stderr).toMatch(/^unknown \w+ "constructor"; choose one of: /u);
    expect(stderr).toContain(NAMES[script]![0]);
  });

  it("bench lists every benchmark in bench/, and the UI's", () => {
    const micro = filesOf("bench/micro/*.bench.ts").map((path) => basename(path, ".bench.ts"));
    const programs = filesOf("bench/{fleet,system/*}/run.ts").map((path) => path.split("/").at(-2)!);
    expect(listedBy("bench").sort()).toEqual([...micro, ...programs, "ui"].sort());
  });
});

it("pages, comments, messages and workflows mention only scripts and names that exist", () => {
  const paths = filesOf(
    "*.md",
    ".ci/*",
    ".github/**/*.yml",
    "{bench,cli,demo,deploy,docs,examples,libs,scripts,services,test,ui}/**/*.{md,ts,tsx,mjs,yaml}",
  );
  const mentions = paths.flatMap((path) =>
    [...read(path).matchAll(/npm\s+run\s+(?:-s )?([a-z][\w:-]*)(?:\s+--\s+([a-z][\w-]*))?/gu)].map(
      ([, script, name]) => ({ path, script: script!, name }),
    ),
  );
  const wrong = mentions.filter(
    ({ script, name }) => !(script in scripts) || (name && NAMES[script]?.includes(name) === false),
  );
  expect(mentions.length).toBeGreaterThan(50);
  expect(wrong).toEqual([]);
});

/** Runs a script as npm does, but without the time that npm takes to start. */
function run(script: string, args: string): { status: number | null; stdout: string; stderr: string } {
  const { status, stdout, stderr } = spawnSync(`${scripts[script]} ${args}`, {
    cwd: ROOT,
    shell: true,
    encoding: "utf8",
    timeout: 25_000,
  });
  return { status, stdout, stderr };
}

function listedBy(script: string): string[] {
  return run(script, "--help").stdout.match(/(?<=^ {2})[a-z][\w-]*/gmu) ?? [];
}

function filesOf(...patterns: string[]): string[] {
  // The changelog names scripts that have been removed, and the other tests quote wrong commands.
  const exclude = ["**/node_modules", "**/gen", "CHANGELOG.md", "test/repository/commands.test.ts"];
  return globSync(patterns, { cwd: ROOT, exclude });
}

function read(path: string): string {
  return readFileSync(join(ROOT, path), "utf8");
}
