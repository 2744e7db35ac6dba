import { create } from "@bufbuild/protobuf";
import { blockMetaToWire } from "@hearth/block";
import { InvalidArgumentError } from "@hearth/errors";
import {
  AddBlocksResponseSchema,
  GetBlocksResponseSchema,
  GetCatchUpResponseSchema,
  IndexService,
  type AddBlocksRequest,
  type AddBlocksResponse,
  type GetBlocksRequest,
  type GetBlocksResponse,
} from "@hearth/proto/hearth/metastore/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";
import { type Clock, isUlid } from "@hearth/runtime";
import { packedBlockId } from "../block-index/check-block.ts";
import type { BlockRegistry } from "../leader/proposals/block-registry.ts";
import { MAX_COMMAND_BYTES } from "../state/command-codec.ts";
import type { BucketOwnership } from "../leader/ownership/bucket-ownership.ts";
import type { CatchUpProgress } from "../recovery/catch-up/catch-up.ts";
import type { Rebuilds } from "../recovery/rebuild/rebuilds.ts";
import { refToWire } from "../compaction/decision-codec.ts";
import type { Reader } from "../state-reader.ts";

/** The maximum number of block IDs in a `getBlocks` request. */
const MAX_IDS = 10_000;
const BLOCKS_PER_PAGE = 1_000;
/**
 * The maximum request size. Each request becomes a log command of about the same size, so this
 * limit is derived from the maximum command size.
 */
const READ_MAX_BYTES = MAX_COMMAND_BYTES + 1024;

/** Implements `IndexService`, which registers blocks, looks them up, and rebuilds the index. */
export function indexService(deps: {
  registry: BlockRegistry;
  clock: Pick<Clock, "nowMs">;
  /**
   * Returns why the index has no room for new segments (blocks of fresh profiles), or undefined if
   * it has.
   */
  fullProblem: () => string | undefined;
  blockFormat: () => number;
  reader: Reader;
  ownership: Pick<BucketOwnership, "lossProblem">;
  rebuilds: Pick<Rebuilds, "request">;
  catchUpProgress: (signal: AbortSignal) => Promise<CatchUpProgress>;
}): ServiceRegistration {
  return implement(
    IndexService,
    {
      addBlocks: async (request, context) => ({
        ...(await addBlocks(deps, request, context.signal)),
        blockFormat: deps.blockFormat(),
      }),
      getBlocks: (request, context) => getBlocks(deps.reader, request, context.signal),
      async getCatchUp(_request, context) {
        const { hasDeletions, gap, completeUntilMs, leaseLeftMs } = await deps.catchUpProgress(
          context.signal,
        );
        return create(GetCatchUpResponseSchema, {
          hasDeletions,
          gap: gap && { startMs: wholeMs(gap.startMs), endMs: wholeMs(gap.endMs), reason: gap.reason },
          completeUntilMs: wholeMs(completeUntilMs),
          leaseLeftMs,
        });
      },
      getTime: () => ({ unixMs: wholeMs(deps.clock.nowMs()) }),
      async listBlocks({ afterBlock }, { signal }) {
        if (afterBlock !== "" && !isUlid(afterBlock))
          throw new InvalidArgumentError(`after_block: not a block id: ${afterBlock.slice(0, 64)}`);
        const page = await deps.reader.read(signal, ({ index }) =>
          index.refsAfter(afterBlock, BLOCKS_PER_PAGE),
        );
        return { blocks: page.map(refToWire) };
      },
      rebuildIndex: (request, { signal }) => deps.rebuilds.request(request, signal),
    },
    { readMaxBytes: READ_MAX_BYTES },
  );
}

function wholeMs(ms: number): bigint {
  return BigInt(Math.floor(ms));
}

async function addBlocks(
  { registry, ownership, fullProblem }: Parameters<typeof indexService>[0],
  request: AddBlocksRequest,
  signal: AbortSignal,
): Promise<AddBlocksResponse> {
  // Blocks in an encoding that we don't know would otherwise be acknowledged, but not registered.
  if (request.packedBlocks.length === 0) throw new InvalidArgumentError("packed_blocks must not be empty");
  const problem = ownership.lossProblem ?? fullProblem();
  // If `lossProblem` is set, anything written to the bucket right now would be lost, for example
  // because the disk is not mounted. We reject each block rather than failing the whole call. If
  // the call failed, the segment writer would store a dead letter (a deferred registration) in the
  // same bucket and report success to the client.
  const rejections = problem
    ? request.packedBlocks.map((packed) => ({ block: packedBlockId(packed), reason: problem }))
    : await registry.register(request, signal);
  return create(AddBlocksResponseSchema, {
    rejections: rejections.map(({ block, reason }) => ({ block, reason })),
  });
}

async function getBlocks(
  reader: Reader,
  request: GetBlocksRequest,
  signal: AbortSignal,
): Promise<GetBlocksResponse> {
  if (request.ids.length > MAX_IDS) {
    throw new InvalidArgumentError(`too many ids: count=${request.ids.length} limit=${MAX_IDS}`);
  }
  return reader.read(signal, (state) => {
    const blocks = [...new Set(request.ids)].flatMap((id) => state.index.get(id) ?? []);
    const tombstones = request.ids.filter((id) => state.compaction.tombstones.has(id));
    const leftOut = request.ids.filter((id) => state.compaction.leftOut.get(id));
    return create(GetBlocksResponseSchema, { tombstones, leftOut, blocks: blocks.map(blockMetaToWire) });
  });
}
