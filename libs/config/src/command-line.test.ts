import { join } from "node:path";
import { describe, expect, it } from "@jest/globals";
import { programName } from "./command-line.ts";

const IMAGE_COMMANDS = join(import.meta.dirname, "..", "..", "..", "deploy", "image");

describe("programName", () => {
  it.each([
    { name: "the image", path: `/nowhere:${IMAGE_COMMANDS}`, want: "hearth" },
    { name: "a clone", path: `/nowhere:${import.meta.dirname}`, want: "npm start --" },
    { name: "an empty PATH", path: "", want: "npm start --" },
  ])("is what can be typed in $name", ({ path, want }) => {
    expect(programName(path)).toBe(want);
  });
});
