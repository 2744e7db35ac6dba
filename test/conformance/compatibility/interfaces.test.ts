/** If one of these tests fails, read docs/reference/compatibility.md before you change a list. */
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";
import { parse } from "yaml";

import { COMMANDS } from "../../../cli/src/command-table.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { runBuf } from "./buf.ts";
import { LINES } from "./commands.ts";
import { BEFORE_FIRST_RELEASE, filesOf, frozenVersions, ROOT } from "./frozen-release.ts";
import { currentNames } from "./names.ts";

/**
 * `gate` prints as `check` does, and `exec` as `record`. `open` and `serve` run until they are
 * stopped, and two print no result.
 */
const NOT_FROZEN = ["open", "gate", "exec", "serve", "mcp", "complete"];

/** Until the first release, a field may be removed if its number and name are reserved. */
function checkProtos(dir: string, version: string): Promise<void> {
  const config = parse(readFileSync(join(dir, "buf.yaml"), "utf8")) as { breaking: { use: string[] } };
  if (version === BEFORE_FIRST_RELEASE) config.breaking.use = ["WIRE_JSON"];
  return runBuf("breaking", dir, "--config", JSON.stringify(config), "--against", filesOf(version).protobuf);
}

it("every release in the changelog has been frozen with npm run generate -- release", () => {
  const released = readFileSync(join(ROOT, "CHANGELOG.md"), "utf8").matchAll(/^## (\d\S*)(.*)$/gmu);
  const versions = [...released]
    .filter(([, , rest]) => !rest!.includes("unreleased"))
    .map(([, name]) => name);
  expect(frozenVersions()).toEqual(expect.arrayContaining([BEFORE_FIRST_RELEASE, ...versions]));
});

it("the next release freezes the JSON of every command", () => {
  const isRun = (name: string): boolean => LINES.some((line) => `${line} `.startsWith(`${name} `));
  expect(Object.keys(COMMANDS).filter((name) => !isRun(name))).toEqual(NOT_FROZEN);
});

describe.each(frozenVersions())("since %s,", (version) => {
  const files = filesOf(version);

  it("no setting, chart value, metric, label, route or flag of a command has disappeared", async () => {
    const current = new Set(await currentNames());
    const frozen = readFileSync(files.names, "utf8").trimEnd().split("\n");
    expect(frozen.filter((line) => !current.has(line))).toEqual([]);
  }, 120_000);

  it("no protobuf definition has changed in a breaking way", async () => {
    await expect(checkProtos(ROOT, version)).resolves.toBeUndefined();
  });
});

it("a removed protobuf field counts as breaking", async () => {
  const folder = temporaryFolder("proto");
  try {
    for (const path of ["proto", "buf.yaml"])
      cpSync(join(ROOT, path), join(folder.path, path), { recursive: true });
    const path = join(folder.path, "proto", "hearth", "deletion", "v1", "deletion.proto");
    writeFileSync(path, readFileSync(path, "utf8").replace("bool whole_tenant = 15;", ""));
    const breaking = checkProtos(folder.path, BEFORE_FIRST_RELEASE);
    await expect(breaking).rejects.toThrow(/"whole_tenant" on message "Deletion" was deleted/u);
  } finally {
    folder.remove();
  }
});
