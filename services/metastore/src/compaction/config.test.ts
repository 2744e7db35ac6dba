import { defaultsOf, loadSettings } from "@hearth/config";
import { describe, expect, it } from "@jest/globals";

import { metastoreSettings } from "../config.ts";
import { defaultCompactionSettings } from "./compaction-settings.ts";
import { compactionSettingsOf } from "./config.ts";

const defaults = defaultCompactionSettings.levels;
const given = { maxBlocks: 7, maxAgeMs: 60_000 };

function levelsFrom(levels: string): unknown {
  const outcome = loadSettings(
    { metastore: metastoreSettings },
    {
      argv: ["-config.file=hearth.yaml"],
      env: {},
      readFile: () => `metastore: { levels: ${levels} }`,
      versionText: "",
    },
  );
  const settings = outcome.type === "run" ? outcome.settings.metastore : defaultsOf(metastoreSettings);
  return compactionSettingsOf(settings).levels;
}

describe("metastore.levels", () => {
  const level = "{ maxblocks: 7, maxage: 1m }";
  it.each([
    { name: "none", levels: "[]", want: defaults },
    { name: "one", levels: `[${level}]`, want: [{ ...defaults[0], ...given }, defaults[1], defaults[2]] },
    {
      name: "all",
      levels: `[${level}, ${level}, ${level}]`,
      want: defaults.map((byDefault) => ({ ...byDefault, ...given })),
    },
    {
      name: "some of the fields",
      levels: "[{ maxblocks: 7 }, { maxage: 1m }, {}]",
      want: [{ ...defaults[0], maxBlocks: 7 }, { ...defaults[1], maxAgeMs: 60_000 }, defaults[2]],
    },
  ])("can set $name of the levels; the others keep their defaults", ({ levels, want }) => {
    expect(levelsFrom(levels)).toEqual(want);
  });

  it("cannot have more than three levels", () => {
    expect(() => levelsFrom(`[${level}, ${level}, ${level}, ${level}]`)).toThrow("metastore.levels");
  });
});
