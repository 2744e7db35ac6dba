/** If one of these tests fails, read docs/reference/compatibility.md before you change a list. */
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";
import { parse } from "yaml";

import { COMMANDS } from "../../../cli/src/command-table.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { runBuf } from "./buf.ts";
import { LINES } from "./commands.ts";
import { filesOf, frozenVersions, ROOT } from "./frozen-release.ts";
import { currentNames, PYROSCOPE_SETTINGS } from "./names.ts";

/**
 * `gate` prints as `check` does, and `exec` as `record`. `open` and `serve` run until they are
 * stopped, and two print no result.
 */
const NOT_FROZEN = ["open", "gate", "exec", "serve", "mcp", "complete"];

/**
 * All messages must stay readable, because Hearth stores its own and sends them between versions.
 * Pyroscope's packages must also keep all their methods and fields.
 */
async function checkProtos(dir: string, version: string): Promise<void> {
  const config = parse(readFileSync(join(dir, "buf.yaml"), "utf8")) as { breaking: { ignore: string[] } };
  const check = (breaking: object): Promise<void> =>
    runBuf(
      "breaking",
      dir,
      "--config",
      JSON.stringify({ ...config, breaking }),
      "--against",
      filesOf(version).protobuf,
    );
  await check({ ...config.breaking, use: ["WIRE_JSON"] });
  await check({ ...config.breaking, ignore: ["proto/opentelemetry", "proto/hearth"] });
}

it("every release in the changelog has been frozen with npm run generate -- release", () => {
  const released = readFileSync(join(ROOT, "CHANGELOG.md"), "utf8").matchAll(/^## (\d\S*)(.*)$/gmu);
  const versions = [...released]
    .filter(([, , rest]) => !rest!.includes("unreleased"))
    .map(([, name]) => name);
  expect(frozenVersions()).toEqual(expect.arrayContaining(versions));
});

it("the next release freezes an exit code of every command", () => {
  const isRun = (name: string): boolean => LINES.some((line) => `${line} `.startsWith(`${name} `));
  expect(Object.keys(COMMANDS).filter((name) => !isRun(name))).toEqual(NOT_FROZEN);
});

describe("the names that the next release freezes", () => {
  const promised = new Set(currentNames("promised").map((line) => line.split(" ")[1]));

  it.each([
    { name: "-memory-limit", want: true },
    { name: "-thread-stall-limit", want: false },
    { name: "/ingest", want: true },
    { name: "/mcp", want: false },
    { name: "objstore_bucket_operation_duration_seconds", want: true },
  ])("include $name: $want", ({ name, want }) => {
    expect(promised.has(name)).toBe(want);
  });

  it("include Pyroscope's settings", () => {
    expect(PYROSCOPE_SETTINGS.filter((name) => !promised.has(name))).toEqual([]);
  });
});

describe.each(frozenVersions())("since %s,", (version) => {
  const files = filesOf(version);

  it("no promised setting, metric, label or route has disappeared", () => {
    const current = new Set(currentNames("all"));
    const frozen = readFileSync(files.names, "utf8").trimEnd().split("\n");
    expect(frozen.filter((line) => !current.has(line))).toEqual([]);
  });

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
    const breaking = checkProtos(folder.path, frozenVersions()[0]!);
    await expect(breaking).rejects.toThrow(/"whole_tenant" on message "Deletion" was deleted/u);
  } finally {
    folder.remove();
  }
});
