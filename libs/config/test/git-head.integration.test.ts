import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "@jest/globals";
import { readGitHead } from "../src/this-build.ts";

describe("readGitHead", () => {
  const parent = mkdtempSync(join(tmpdir(), "hearth-git-"));
  afterAll(() => rmSync(parent, { recursive: true }));

  function git(cwd: string, line: string): string {
    const identity = ["-c", "user.name=test", "-c", "user.email=test@example.com"];
    const env = { PATH: process.env["PATH"] };
    return execFileSync("git", [...identity, ...line.split(" ")], { cwd, env, encoding: "utf8" }).trim();
  }

  it.each([
    { name: "a clone", steps: [], branch: "main" },
    { name: "a packed branch", steps: ["switch -qc fix/main", "pack-refs --all"], branch: "fix/main" },
    {
      name: "a branch that moved on",
      steps: ["pack-refs --all", "commit --allow-empty -m2"],
      branch: "main",
    },
    { name: "a detached head", steps: ["switch -q --detach"], branch: "" },
    { name: "a linked work tree", steps: ["worktree add -q linked"], inside: "linked", branch: "linked" },
  ])("agrees with Git in $name", ({ steps, inside = "", branch }) => {
    const clone = mkdtempSync(join(parent, "clone-"));
    for (const step of ["init -qb main", "commit --allow-empty -m1", ...steps]) git(clone, step);
    const workTree = join(clone, inside);
    expect(readGitHead(workTree)).toEqual({ revision: git(workTree, "rev-parse HEAD"), branch });
  });

  it("knows nothing about sources without a repository", () => {
    const sources = join(parent, "sources");
    mkdirSync(sources);
    expect(readGitHead(sources)).toEqual({ revision: "", branch: "" });
  });
});
