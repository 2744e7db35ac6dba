import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { programName } from "./command-line.ts";

const GLOBAL = "usr/lib/node_modules/hearth";
const LOCAL = "app/node_modules/hearth";

describe("programName", () => {
  const machine = realpathSync(mkdtempSync(join(tmpdir(), "hearth-program-")));
  const at = (path: string): string => join(machine, path);

  beforeAll(() => {
    const links = {
      "usr/bin/hearth": `${GLOBAL}/start.js`,
      "app/node_modules/.bin/hearth": `${LOCAL}/start.js`,
    };
    const files = ["clone/scripts/start.mjs", ...Object.values(links)];
    for (const path of [...files, ...Object.keys(links)]) mkdirSync(dirname(at(path)), { recursive: true });
    for (const path of files) writeFileSync(at(path), "");
    for (const [link, target] of Object.entries(links)) symlinkSync(at(target), at(link));
  });
  afterAll(() => rmSync(machine, { recursive: true }));

  it.each([
    { name: "a clone", root: "clone", dirs: [], want: "npm start --" },
    { name: "a clone beside an installation", root: "clone", dirs: ["usr/bin"], want: "npm start --" },
    { name: "the image", root: "opt/hearth", dirs: [], want: "hearth" },
    { name: "a global installation", root: GLOBAL, dirs: ["nowhere", "usr/bin"], want: "hearth" },
    { name: "a global installation that is not on PATH", root: GLOBAL, dirs: [], want: "/called/hearth" },
    {
      name: "a local installation under npx",
      root: LOCAL,
      dirs: ["app/node_modules/.bin"],
      want: "/called/hearth",
    },
    {
      name: "a local installation beside a global one",
      root: LOCAL,
      dirs: ["usr/bin"],
      want: "/called/hearth",
    },
  ])("is $want in $name", ({ root, dirs, want }) => {
    const searchPath = dirs.map(at).join(delimiter);
    expect(programName({ root: at(root), program: "/called/hearth", searchPath })).toBe(want);
  });

  it("quotes a path that the shell would split", () => {
    expect(programName({ root: at(LOCAL), program: "/my app/hearth", searchPath: "" })).toBe(
      "'/my app/hearth'",
    );
  });
});
