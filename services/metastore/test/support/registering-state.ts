import { create } from "@bufbuild/protobuf";
import { packBlockMeta } from "@hearth/block";
import {
  AddBlocksResponseSchema,
  type AddBlocksRequest,
  type AddBlocksResponse,
} from "@hearth/proto/hearth/metastore/v1";
import type { Random } from "@hearth/runtime";
import { encodeRegistration, STATE_VERSION } from "../../src/state/command-codec.ts";
import { MetastoreState } from "../../src/state/metastore-state.ts";
import { blockObject, type BlockObject } from "./block-objects.ts";
import { CPU, dataset, labelsOf, MEMORY, START_MS, ulidAt } from "./blocks.ts";

const HOUR_MS = 3_600_000;

/** Creates `count` test blocks spread across several shards, tenants, levels and partitions. */
export function population(count: number, random: Random): BlockObject[] {
  return Array.from({ length: count }, (_, at) => {
    const id = ulidAt(START_MS + at * HOUR_MS, random);
    const shard = 1 + Math.floor(random.next() * 3);
    const tenants = ["acme", "other", "third"].slice(0, 1 + (at % 3));
    const times = { minTimeMs: START_MS - at * 1_000, maxTimeMs: START_MS + at * 1_000 };
    if (at % 4 === 3) {
      const datasets = [dataset({ ...times, labelSets: [labelsOf("shop", CPU), labelsOf("shop", MEMORY)] })];
      return blockObject(id, { shard, tenant: "acme", level: 1 + (at % 3), datasets });
    }
    const datasets = tenants.map((tenant, i) => dataset({ ...times, tenant, offset: 400 * i }));
    return blockObject(id, { shard, datasets });
  });
}

/**
 * A fake metastore that only supports block registration. It applies commands directly to the real
 * state machine, without a Raft log.
 */
export class RegisteringState {
  readonly state = new MetastoreState();
  readonly calls: AddBlocksRequest[] = [];
  /**
   * A hook for injecting failures. It is called before each request and receives the request's
   * zero-based index. Return `error` to fail the request. If `replyIsLost` is also set, the request
   * takes effect before it fails.
   */
  failure: (call: number) => { error?: Error; replyIsLost?: boolean } = () => ({});
  #stamp = 1_000_000_000_000_000_000n;

  async addBlocks(request: AddBlocksRequest): Promise<AddBlocksResponse> {
    const { error, replyIsLost } = this.failure(this.calls.length);
    this.calls.push(request);
    if (error && !replyIsLost) throw error;
    const result = this.add(request.packedBlocks);
    if (error) throw error;
    return create(AddBlocksResponseSchema, { refusals: [...result] });
  }

  add(packedBlocks: Uint8Array[]) {
    const result = this.state.apply(
      encodeRegistration(
        { packedBlocks, forgottenCount: 0 },
        { version: STATE_VERSION, stampNanos: ++this.#stamp },
      ),
    );
    if (result.type !== "blocks-added") throw new Error(`unexpected result: ${result.type}`);
    return result.refusals;
  }
}

/**
 * Registers `objects` one by one in reverse order, simulating segment writers. Returns the
 * resulting metastore state.
 */
export function registeredByWriters(objects: readonly BlockObject[]): MetastoreState {
  const index = new RegisteringState();
  for (const { meta } of objects.toReversed()) index.add([packBlockMeta(meta)]);
  return index.state;
}
