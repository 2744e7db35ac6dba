import { crc32 } from "node:zlib";
import { createClient } from "@connectrpc/connect";
import { describe, expect, it } from "@jest/globals";
import { type BlockMeta, VERIFY_READ_BYTES } from "@hearth/block";
import { UnavailableError } from "@hearth/errors";
import { blockObjectKey } from "@hearth/object-store";
import { IndexService } from "@hearth/proto/hearth/metastore/v1";
import { inProcessTransport } from "@hearth/rpc";
import { RateLimit } from "@hearth/runtime";
import { type BlockProblem, verifyBucket, type VerifyScope } from "./verify-bucket.ts";
import { indexService } from "../rpc/index-service.ts";
import type { Reader } from "../state-reader.ts";
import { objectBytes } from "../../test/support/block-objects.ts";
import { dataset, START_MS, ulidAt } from "../../test/support/blocks.ts";
import { dropsOf } from "../../test/support/planned-commands.ts";
import { StoredState } from "../../test/support/stored-state.ts";

const { signal } = new AbortController();
/** The section of the second service spans two reads. */
const sizeBytes = 0.75 * VERIFY_READ_BYTES;
const crc = crc32(new Uint8Array(sizeBytes).fill(0x5a));
const BOTH = ["api", "shop"];
const datasets = BOTH.map((service, at) => {
  const extent = { offset: at * sizeBytes, sizeBytes };
  return dataset({
    service,
    ...extent,
    sections: [{ ...extent, kind: "profiles", rawSizeBytes: sizeBytes, crc, codec: "none" }],
  });
});

type Harm = (run: StoredState, block: BlockMeta) => unknown;

function rewrite(change: (bytes: Uint8Array) => Uint8Array): Harm {
  return (run, block) => run.bucket.put(blockObjectKey(block), change(objectBytes(block)), {}, signal);
}

async function verify(harm: Harm, hasIndex = true): Promise<string[]> {
  const run = new StoredState();
  const block = await run.store({ id: ulidAt(START_MS, run.random), datasets });
  run.register(block);
  await harm(run, block);
  const { problems } = await verifyState(run, {}, hasIndex);
  return problems.flatMap(({ kind, affected }) => [kind, ...affected.map(({ service }) => service)]);
}

async function verifyState(run: StoredState, limits: Partial<VerifyScope>, hasIndex = true) {
  const reader: Pick<Reader, "read"> = { read: async (_, read) => read(run.state) };
  const transport = inProcessTransport([indexService({ reader } as never)], []);
  const index = hasIndex ? createClient(IndexService, transport) : undefined;
  const { objectStore, clock, random } = run;
  const problems: BlockProblem[] = [];
  const deps = { objectStore, clock, random, index, limit: new RateLimit(Infinity, clock) };
  const keys = new Set<string>();
  const counts = await verifyBucket(
    {
      ...deps,
      onProgress: ({ lastKey }) => keys.add(lastKey),
      onProblem: (problem) => problems.push(problem),
    },
    { tenant: "", startMs: 0, endMs: Infinity, startAfter: "", ...limits },
    signal,
  );
  return { ...counts, problems, keys: [...keys] };
}

describe("verifyBucket", () => {
  const flip = rewrite((bytes) => bytes.with(VERIFY_READ_BYTES, 0));
  const error = new UnavailableError("no response");

  it.each<[string, Harm, string[]]>([
    ["intact", () => {}, []],
    ["wrong in one byte", flip, ["corrupt", "shop"]],
    ["zeroed", (run, block) => run.zero(block), ["corrupt", ...BOTH]],
    ["truncated", rewrite((bytes) => bytes.slice(0, -1)), ["corrupt", ...BOTH]],
    ["missing", (run, block) => run.lose(block), ["missing", ...BOTH]],
    ["unknown", (run) => run.loseIndex(), ["unregistered", ...BOTH]],
    [
      "unreadable",
      (run) => (run.fault = ({ name }) => (name === "getRange" ? { error } : {})),
      ["unreadable", ...BOTH],
    ],
    ["about to be removed", (run, block) => run.record(dropsOf([block], "expired")), []],
  ])("names the affected services of a block that is %s", async (_, harm, want) => {
    expect(await verify(harm)).toEqual(want);
  });

  async function population() {
    const run = new StoredState();
    const early = await run.push(["acme", "other"], START_MS);
    const merged = await run.merge(early, await run.push(["other"], START_MS + 10));
    return { run, merged };
  }

  it.each([
    { scope: {}, want: 4 },
    { scope: { tenant: "acme" }, want: 2 },
    { scope: { startMs: START_MS + 1 }, want: 2 },
    { scope: { endMs: START_MS + 10 }, want: 3 },
    { scope: { tenant: "acme", startMs: START_MS + 1 }, want: 0 },
  ])("reads $want blocks for the scope $scope", async ({ scope, want }) => {
    expect(await verifyState((await population()).run, scope)).toMatchObject({
      blockCount: want,
      problems: [],
    });
  });

  it.each(["lose", "zero"] as const)("reports a block that we %s only within its period", async (harm) => {
    const { run, merged } = await population();
    await run[harm](merged[0]);
    expect((await verifyState(run, { endMs: START_MS + 1 })).problems).toHaveLength(1);
    expect((await verifyState(run, { startMs: START_MS + 1 })).problems).toEqual([]);
  });

  it("resumes after any key that it has reported", async () => {
    const { run } = await population();
    const rests = (await verifyState(run, {})).keys.map((startAfter) => verifyState(run, { startAfter }));
    expect((await Promise.all(rests)).map(({ blockCount }) => blockCount)).toEqual([4, 3, 2, 1, 0]);
  });

  it("needs no index to compare checksums", async () => {
    expect([await verify(() => {}, false), await verify(flip, false)]).toEqual([[], ["corrupt", "shop"]]);
  });
});
