import { crc32 } from "node:zlib";
import { createClient } from "@connectrpc/connect";
import { describe, expect, it } from "@jest/globals";
import { type BlockMeta, VERIFY_READ_BYTES } from "@hearth/block";
import { UnavailableError } from "@hearth/errors";
import { blockObjectKey } from "@hearth/object-store";
import { IndexService } from "@hearth/proto/hearth/metastore/v1";
import { inProcessTransport } from "@hearth/rpc";
import { RateLimit } from "@hearth/runtime";
import { type BlockProblem, verifyBucket } from "./verify-bucket.ts";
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
  const reader: Pick<Reader, "read"> = { read: async (_, read) => read(run.state) };
  const transport = inProcessTransport([indexService({ reader } as never)], []);
  const index = hasIndex ? createClient(IndexService, transport) : undefined;
  const { objectStore, clock, random } = run;
  const problems: BlockProblem[] = [];
  const deps = { objectStore, clock, random, index, limit: new RateLimit(Infinity, clock) };
  await verifyBucket({ ...deps, onProgress() {}, onProblem: (problem) => problems.push(problem) }, signal);
  return problems.flatMap(({ kind, affected }) => [kind, ...affected.map(({ service }) => service)]);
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

  it("needs no index to compare checksums", async () => {
    expect([await verify(() => {}, false), await verify(flip, false)]).toEqual([[], ["corrupt", "shop"]]);
  });
});
