import { create, toBinary } from "@bufbuild/protobuf";
import { type BuiltSegment, packBlockMeta, type SegmentInput, unpackBlockMeta, SEGMENT } from "@hearth/block";
import { BlockMetaSchema } from "@hearth/proto/hearth/block/v1";
import {
  AddBlocksResponseSchema,
  type AddBlocksRequest,
  type AddBlocksResponse,
} from "@hearth/proto/hearth/metastore/v1";
import type { Clock } from "@hearth/runtime";

import type { BlockIndex } from "../../src/registration/block-registrar.ts";
import type { SegmentBuilder } from "../../src/segment/segment-builder.ts";

/** A magic payload that the fake builder treats as undecodable. */
export const BAD_COLUMNS = "bad";

/** Creates a fake batch whose payload is plain text rather than encoded columns. */
export function batch(serviceName: string, text: string): { serviceName: string; columns: Uint8Array } {
  return { serviceName, columns: Buffer.from(text) };
}

/** The contents of a segment built by {@link TextSegmentBuilder}. */
export interface SegmentText {
  readonly id: string;
  readonly shard: number;
  /** One string per batch, in the form `tenant/service/text`. */
  readonly batches: readonly string[];
}

export function readSegment(bytes: Uint8Array): SegmentText {
  return JSON.parse(Buffer.from(bytes).toString()) as SegmentText;
}

/**
 * A fake builder that produces human-readable segments. Like the real builder, it fails a whole
 * dataset if any batch in that dataset is invalid.
 */
export class TextSegmentBuilder implements SegmentBuilder {
  readonly inputs: SegmentInput[] = [];
  readonly #clock: Clock;
  /**
   * Called for each build. Returns either the build's duration in milliseconds or an error that
   * makes the build fail.
   */
  readonly #plan: () => number | Error;

  constructor(clock: Clock, plan: () => number | Error = () => 0) {
    this.#clock = clock;
    this.#plan = plan;
  }

  async build(input: SegmentInput, signal: AbortSignal): Promise<BuiltSegment> {
    this.inputs.push(input);
    const plan = this.#plan();
    if (typeof plan !== "number") throw plan;
    if (plan > 0) await this.#clock.sleep(plan, signal);
    return buildText(input);
  }
}

function buildText({ id, shard, datasets }: SegmentInput): BuiltSegment {
  const texts = datasets.map(({ batches }) => batches.map((bytes) => Buffer.from(bytes).toString()));
  const isBad = texts.map((batches) => batches.includes(BAD_COLUMNS));
  const failures = isBad.flatMap((bad, dataset) =>
    bad ? [{ dataset, message: "columns are cut short" }] : [],
  );
  const batches = datasets.flatMap(({ tenant, service }, dataset) =>
    isBad[dataset] ? [] : texts[dataset]!.map((text) => `${tenant}/${service}/${text}`),
  );
  if (failures.length === datasets.length)
    return { bytes: new Uint8Array(), meta: new Uint8Array(), packedMeta: new Uint8Array(), failures };
  return {
    bytes: new Uint8Array(Buffer.from(JSON.stringify({ id, shard, batches } satisfies SegmentText))),
    meta: toBinary(BlockMetaSchema, create(BlockMetaSchema, { id, shard })),
    packedMeta: packedMetaOf(id),
    failures,
  };
}

/** Returns the packed metadata of an empty segment, which is a little larger than `sizeBytes`. */
export function packedMetaOf(id: string, sizeBytes = 0): Uint8Array {
  const place = { id, tenant: "", shard: 1, kind: SEGMENT, sizeBytes: 0, createdBy: "w".repeat(sizeBytes) };
  return packBlockMeta({ ...place, formatVersion: 6, minTimeMs: 0, maxTimeMs: 0, datasets: [] });
}

export function blockIdsOf({ packedBlocks }: AddBlocksRequest): string[] {
  return packedBlocks.map((packed) => unpackBlockMeta(packed).id);
}

/** The faults to inject into a single metastore call. */
export interface IndexFault {
  readonly delayMs?: number;
  readonly error?: Error;
  readonly replyIsLost?: Error;
  /** If set, the metastore rejects the first block in the request and gives this reason. */
  readonly rejection?: string;
  /** The block format that the metastore allows in its response. */
  readonly blockFormat?: number;
}

/** A fake metastore that records which blocks have been registered. */
export class FakeIndex implements BlockIndex {
  readonly calls: AddBlocksRequest[] = [];
  readonly registered = new Set<string>();
  readonly #clock: Clock;
  readonly #plan: (call: number) => IndexFault;

  constructor(clock: Clock, plan: (call: number) => IndexFault = () => ({})) {
    this.#clock = clock;
    this.#plan = plan;
  }

  async addBlocks(request: AddBlocksRequest, signal: AbortSignal): Promise<AddBlocksResponse> {
    const fault = this.#plan(this.calls.push(request) - 1);
    if (fault.delayMs !== undefined) await this.#clock.sleep(fault.delayMs, signal);
    if (fault.error) throw fault.error;
    const ids = blockIdsOf(request);
    const rejected = fault.rejection === undefined ? undefined : ids[0];
    for (const id of ids) if (id !== rejected) this.registered.add(id);
    if (fault.replyIsLost) throw fault.replyIsLost;
    const rejections = rejected === undefined ? [] : [{ block: rejected, reason: fault.rejection ?? "" }];
    const { blockFormat = 0 } = fault;
    return create(AddBlocksResponseSchema, { rejections, blockFormat });
  }
}
