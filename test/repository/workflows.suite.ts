import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";
import { parse } from "yaml";

import { runProgram } from "../support/commands.ts";

const FOLDER = join(import.meta.dirname, "..", "..", ".github", "workflows");

const EXAMPLE = join("..", "..", "docs", "examples", "performance-gate.yml");

describe.each([...readdirSync(FOLDER), EXAMPLE])("the workflow %s", (name) => {
  it("passes actionlint", async () => {
    expect(await runProgram("actionlint", ["-no-color", join(FOLDER, name)])).toBe("");
  });

  it("may only read the repository, unless a job asks for more", () => {
    const { permissions } = parse(readFileSync(join(FOLDER, name), "utf8")) as { permissions: unknown };
    expect(permissions).toEqual({ contents: "read" });
  });
});
