import { create, toBinary } from "@bufbuild/protobuf";
import type { BuiltSegment, SegmentInput } from "@hearth/block";
import { BlockMetaSchema } from "@hearth/proto/hearth/block/v1";
import {
  AddBlocksResponseSchema,
  type AddBlocksRequest,
  type AddBlocksResponse,
} from "@hearth/proto/hearth/metastore/v1";
import type { Clock } from "@hearth/runtime";

import type { BlockIndex } from "../../src/registration/block-registrar.ts";
import type { SegmentBuilder } from "../../src/segment/segment-builder.ts";

/** Text of columns that the fake builder cannot decode. */
export const BAD_COLUMNS = "bad";

/** Creates a batch with a text instead of columns. */
export function batch(serviceName: string, text: string): { serviceName: string; columns: Uint8Array } {
  return { serviceName, columns: Buffer.from(text) };
}

/** The contents of a segment built by {@link TextSegmentBuilder}. */
export interface SegmentText {
  readonly id: string;
  readonly shard: number;
  /** `tenant/service/text` of each batch. */
  readonly batches: readonly string[];
}

export function readSegment(bytes: Uint8Array): SegmentText {
  return JSON.parse(Buffer.from(bytes).toString()) as SegmentText;
}

/** Builds segments of text. As with the real builder, a dataset with an invalid batch fails. */
export class TextSegmentBuilder implements SegmentBuilder {
  readonly inputs: SegmentInput[] = [];
  readonly #clock: Clock;
  /** Returns the duration of the next build, or its error. */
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
    return { bytes: new Uint8Array(), meta: new Uint8Array(), failures };
  return {
    bytes: new Uint8Array(Buffer.from(JSON.stringify({ id, shard, batches } satisfies SegmentText))),
    meta: toBinary(BlockMetaSchema, create(BlockMetaSchema, { id, shard })),
    failures,
  };
}

/** Faults of one call to the metastore. */
export interface IndexFault {
  readonly delayMs?: number;
  readonly error?: Error;
  readonly replyIsLost?: Error;
  /** Reason for which the first block of the call is refused. */
  readonly refusal?: string;
}

/** A metastore that records registered blocks. */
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
    const refused = fault.refusal === undefined ? undefined : request.blocks[0]?.id;
    for (const { id } of request.blocks) if (id !== refused) this.registered.add(id);
    if (fault.replyIsLost) throw fault.replyIsLost;
    const refusals = refused === undefined ? [] : [{ block: refused, reason: fault.refusal ?? "" }];
    return create(AddBlocksResponseSchema, { refusals });
  }
}
