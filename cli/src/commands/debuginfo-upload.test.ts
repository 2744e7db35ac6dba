import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";

import { fixtureFile, FIXTURES } from "@hearth/elf/testing";
import { seededRandom } from "@hearth/runtime";
import { buildElf, ManualClock } from "@hearth/testing";
import { afterAll, expect, it } from "@jest/globals";

import { ServerApi } from "../client/server-api.ts";
import { findDebugFiles, uploadFiles } from "./debuginfo-upload.ts";

const folder = mkdtempSync(join(tmpdir(), "hearth-upload-"));
afterAll(() => rmSync(folder, { recursive: true }));
mkdirSync(join(folder, "debug"));
writeFileSync(join(folder, "a-stripped"), fixtureFile("c-names"));
writeFileSync(join(folder, "debug", "full"), fixtureFile("c-gcc-fixed"));
writeFileSync(join(folder, "lib.so"), fixtureFile("c-dynsym"));
writeFileSync(join(folder, "no-id"), buildElf({}));
writeFileSync(join(folder, "notes.txt"), "not a binary");

it("finds the best file for each build ID in a folder", async () => {
  expect((await findDebugFiles([folder])).map(({ path, buildId }) => [basename(path), buildId])).toEqual([
    ["full", FIXTURES["c-gcc-fixed"]!.buildId],
    ["lib.so", FIXTURES["c-dynsym"]!.buildId],
    ["no-id", expect.stringMatching(/^[\da-f]{32}$/u)],
  ]);
});

it.each([
  ["notes.txt", "not an ELF file"],
  ["missing", "missing"],
])("rejects the path %s", async (name, want) => {
  await expect(findDebugFiles([join(folder, name)])).rejects.toThrow(want);
});

it("skips what the server has, and goes on after a file that it rejects", async () => {
  const responses = [
    Response.json({ reason: "any text" }, { headers: { "x-hearth-file-exists": "true" } }),
    Response.json({ shouldInitiateUpload: true }),
    Response.json({ code: "invalid_argument", message: "too large" }, { status: 413 }),
    Response.json({ shouldInitiateUpload: true }),
    new Response(),
    Response.json({}),
  ];
  const api = new ServerApi({ url: "http://hearth", tenant: "", token: "" }, "write", async () =>
    responses.shift()!,
  );
  let text = "";
  const deps = {
    api,
    clock: new ManualClock(),
    random: seededRandom(1),
    out: { write: (part: string) => (text += part) },
  };
  expect(await uploadFiles(await findDebugFiles([folder]), deps, new AbortController().signal)).toEqual({
    uploaded: 1,
    skipped: 1,
    failed: 1,
  });
  expect(text.replaceAll(/ \S+ \(.*\):/gu, "").split("\n")).toEqual([
    "[1/3] the server has it",
    "[2/3] failed: invalid_argument: too large",
    "[3/3] uploaded, but it has no DWARF; build with -g for lines",
    "1 uploaded, 1 already there, 1 failed",
    "",
  ]);
});
