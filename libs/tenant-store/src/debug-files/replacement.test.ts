import { expect, it } from "@jest/globals";
import { fixtureFile, FIXTURES, indexOf } from "@hearth/elf/testing";
import { debugInfoFolder } from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { seededRandom, UlidFactory } from "@hearth/runtime";
import { buildElf, ManualClock } from "@hearth/testing";

import { DebugInfoStore } from "./debug-info-store.ts";
import { openUpload } from "./index-state.ts";
import { IndexClaim, type IndexOutcome } from "./index-work.ts";
import { isBetter } from "./replacement.ts";

const { signal } = new AbortController();
const build = { tenant: "acme", buildId: FIXTURES["c-gcc-fixed"]!.buildId };
const full = fixtureFile("c-gcc-fixed");
const FILES = {
  stripped: fixtureFile("c-names"),
  full,
  junk: buildElf(build),
  anonymous: Buffer.concat([full, Buffer.of(0)]),
};
// Without the name of its owner, the note with the build ID is not one.
FILES.anonymous.write("XXX", full.indexOf(Buffer.from(build.buildId, "hex")) - 4);

async function outcomeOf(file: Buffer): Promise<IndexOutcome> {
  const built = await indexOf(file).catch(() => undefined);
  if (!built) return { state: "failed" };
  return { state: built.hasLines ? "full" : "names", bytes: built.bytes, coverage: built.coverage };
}

/** An upload is written as `file name agent`, where an agent also sends a hash of the file. */
it.each([
  {
    rule: "a debug file replaces an agent's binary",
    uploads: ["stripped a one", "full a"],
    sent: 2,
    kept: "full",
  },
  {
    rule: "a stripped file replaces no debug file",
    uploads: ["full a", "stripped b"],
    sent: 2,
    kept: "full",
  },
  { rule: "junk replaces nothing", uploads: ["stripped a", "junk b"], sent: 2, kept: "stripped" },
  { rule: "junk does not block its name", uploads: ["junk a", "full a"], sent: 2, kept: "full" },
  {
    rule: "a file without the build ID is not trusted",
    uploads: ["stripped a", "anonymous b"],
    sent: 2,
    kept: "stripped",
  },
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
  const ulids = new UlidFactory({ clock, random: seededRandom(2) });
  let sentCount = 0;
  for (const upload of uploads) {
    const [content, name = "", otelFileId = ""] = upload.split(" ");
    const file = { name, otelFileId, goBuildId: "", type: 1 } as const;
    if ((await store.claim(build, { file, staleMs: 60_000 }, signal)) !== "granted") continue;
    const before = await store.state(build, signal);
    await store.receive(build, ReadableStream.from([FILES[content as keyof typeof FILES]]), signal);
    await store.finish(build, signal);
    sentCount++;
    expect(await store.state(build, signal)).toMatchObject(sentCount > 1 ? before : { state: "indexing" });
    const claim = await IndexClaim.take(bucket, build, { nowMs: 0, staleMs: 0, memoryBytes: 0 }, signal);
    if (claim instanceof IndexClaim)
      await claim.finish(await outcomeOf(FILES[content as keyof typeof FILES]), ulids.next(), signal);
  }
  const entries = await Array.fromAsync(bucket.list(debugInfoFolder(build), {}, signal));
  expect({
    sentCount,
    sizeBytes: (await openUpload(bucket, build, signal))?.sizeBytes,
    partCount: entries.filter((entry) => "key" in entry && entry.key.endsWith(".000000")).length,
  }).toEqual({ sentCount: sent, sizeBytes: FILES[kept].length, partCount: 1 });
});

it.each([
  { name: "a few symbols", functionCount: 3, lineCount: 0, want: false },
  { name: "many symbols without lines", functionCount: 900, lineCount: 0, want: false },
  { name: "less DWARF", functionCount: 100, lineCount: 950, want: false },
  { name: "many lines in a few functions", functionCount: 3, lineCount: 9000, want: false },
  { name: "the same", functionCount: 100, lineCount: 1000, want: false },
  { name: "more DWARF", functionCount: 98, lineCount: 2000, want: true },
  {
    name: "the same and more to come",
    functionCount: 100,
    lineCount: 1000,
    missingSupplement: "ab",
    want: true,
  },
])("an index with $name is better: $want", ({ functionCount, lineCount, missingSupplement, want }) => {
  const stored = { coverage: { functionCount: 100, lineCount: 1000 } };
  expect(isBetter({ coverage: { functionCount, lineCount }, missingSupplement }, stored)).toBe(want);
});
