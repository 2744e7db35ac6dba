import { gzipSync, zstdCompressSync } from "node:zlib";
import { expect, it } from "@jest/globals";

import { formatForUpload, readFile } from "./read-file.ts";

it.each([
  ["a.txt", "main;work 3\n", undefined],
  ["a.FOLDED", "do work 3\n", "folded"],
  ["a.lines", "main;work\n", "lines"],
])("an upload of %s states the format that only its extension tells", async (name, text, want) => {
  expect(await formatForUpload(new File([text], name))).toBe(want);
});

it("rejects an upload with advice for the command line", async () => {
  await expect(formatForUpload(new File(["main;work\n"], "a"))).rejects.toThrow("set --input-format=lines");
});

it("reads all of several gzip files that were joined, or none", async () => {
  const joined = new Blob([gzipSync("main;a 1\n"), gzipSync("main;b 2\n")]);
  expect((await readFile(joined)).profiles[0]!.tree.names).toEqual(["", "main", "a", "b"]);
  await expect(readFile(joined.slice(0, -3))).rejects.toThrow("corrupt or incomplete");
});

it("reads all frames of a zstd file, or none", async () => {
  const joined = new Blob([zstdCompressSync("main;a 1\n"), zstdCompressSync("main;b 2\n")]);
  expect((await readFile(joined)).profiles[0]!.tree.names).toEqual(["", "main", "a", "b"]);
  await expect(readFile(joined.slice(0, -3))).rejects.toThrow("corrupt or incomplete");
});

it("does not blame curl for a truncated pprof file", async () => {
  const file = new Blob([Uint8Array.of(0x32, 0, 0x12, 0x7f)]);
  await expect(readFile(file)).rejects.toThrow(/0x3200127f; it may be truncated, or in another format$/u);
});

it.each([
  {
    name: "perf samples without a period",
    content: "app 1 1.000000: cpu-clock:\n\t 1234 main (/a)\n\n",
    want: /add period to perf script -F$/u,
  },
  { name: "a truncated form", content: "--x\r\nContent-", want: /^The saved form is corrupt or incomplete/u },
  {
    name: "huge JSON",
    content: `{"nodes":[{"id":1,"callFrame":{}}${",{}".repeat(6e6)}],"startTime":0}`,
    want: /too much memory: limit=\d+ bytes(?:;|$)/u,
  },
])("what it says about $name mentions no upload and no server", async ({ content, want }) => {
  const text = await readFile(new File([content], "a.cpuprofile")).then(
    ({ warnings }) => warnings.join(),
    (error: Error) => error.message,
  );
  expect(text).toMatch(want);
});
