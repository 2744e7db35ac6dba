import { expect, it } from "@jest/globals";
import { fixtureFile, FIXTURES } from "@hearth/elf/testing";
import { debugInfoFolder } from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { seededRandom } from "@hearth/runtime";
import { ManualClock } from "@hearth/testing";

import { DebugInfoStore } from "./debug-info-store.ts";
import { openUpload } from "./index-state.ts";

const { signal } = new AbortController();
const build = { tenant: "acme", buildId: FIXTURES["c-gcc-fixed"]!.buildId };
const FILES = { stripped: fixtureFile("c-names"), full: fixtureFile("c-gcc-fixed") };

/** An upload is written as `file name agent`, where an agent also sends a hash of the file. */
it.each([
  {
    rule: "a debug file replaces an agent's binary",
    uploads: ["stripped a one", "full a"],
    sent: 2,
    kept: "full",
  },
  { rule: "nothing replaces a debug file", uploads: ["full a", "stripped b"], sent: 1, kept: "full" },
  { rule: "the same offer is declined", uploads: ["stripped a", "full a"], sent: 1, kept: "stripped" },
  {
    rule: "agents send a file once",
    uploads: ["stripped a one", "stripped b one"],
    sent: 1,
    kept: "stripped",
  },
  {
    rule: "a file that was no better is dropped, and not requested again",
    uploads: ["stripped a", "stripped a one", "stripped a one"],
    sent: 2,
    kept: "stripped",
  },
  {
    rule: "a better file may follow one that was no better",
    uploads: ["stripped a", "stripped b", "full b"],
    sent: 3,
    kept: "full",
  },
] as const)("$rule", async ({ uploads, sent, kept }) => {
  const clock = new ManualClock();
  const bucket = new MemoryObjectStore({ clock });
  const tenantDeletions = { tenantDeletedMs: async () => 0 };
  const store = new DebugInfoStore({
    clock,
    random: seededRandom(1),
    tenantDeletions,
    openObjectStore: async () => bucket,
  });
  let sentCount = 0;
  for (const upload of uploads) {
    const [content, name = "", otelFileId = ""] = upload.split(" ");
    const file = { name, otelFileId, goBuildId: "", type: 1 } as const;
    if ((await store.claim(build, { file, staleMs: 60_000 }, signal)) !== "granted") continue;
    await store.receive(build, ReadableStream.from([FILES[content as keyof typeof FILES]]), signal);
    await store.finish(build, signal);
    sentCount++;
  }
  const entries = await Array.fromAsync(bucket.list(debugInfoFolder(build), {}, signal));
  expect({
    sentCount,
    sizeBytes: (await openUpload(bucket, build, signal))?.sizeBytes,
    partCount: entries.filter((entry) => "key" in entry && entry.key.endsWith(".000000")).length,
  }).toEqual({ sentCount: sent, sizeBytes: FILES[kept].length, partCount: 1 });
});
