import {
  type Decision as WireDecision,
  type Decision_Lease,
  type Decision_JobBackoff,
  type DecisionSchema,
  type JobClaim as WireClaim,
  type LeftOutBlock as WireLeftOutBlock,
  LeftOutBlockSchema,
  type ObjectRef,
} from "@hearth/proto/hearth/metastore/v1";
import { InvalidArgumentError, assertNever } from "@hearth/errors";
import { create, type MessageInitShape } from "@bufbuild/protobuf";
import type { BlockMeta as WireBlockMeta } from "@hearth/proto/hearth/block/v1";
import {
  type BlockMeta,
  blockMetaToWire,
  rollupPeriodOf,
  kindOfLevel,
  targetKindOfLevel,
} from "@hearth/block";
import { isUlid } from "@hearth/runtime";
import { DROP_CAUSES, type Decision, type Lease, NOTES, WORKS } from "./decision.ts";
import type { JobClaim, JobBackoff } from "./job-table.ts";
import { LEFT_OUT_PROBLEMS, type LeftOutBlock } from "./left-out-blocks.ts";
import { checkWireBlock, isTenant } from "../block-index/check-block.ts";
import type { BlockRef } from "../block-index/block-ref.ts";
import { TOMBSTONE_CAUSES } from "../block-index/tombstone-records.ts";

export function decisionToWire(
  decision: Decision,
): NonNullable<MessageInitShape<typeof DecisionSchema>["kind"]> {
  switch (decision.type) {
    case "add-job": {
      const { work, blocks, targetKind, backoff, lease } = decision;
      const outputLevel = targetKind?.storedLevel ?? 0;
      const job = { work, blocks: [...blocks], outputLevel, backoff: backoffToWire(backoff) };
      return { case: "addJob", value: { ...job, lease: lease && leaseToWire(lease) } };
    }
    case "lease-job":
      return {
        case: "leaseJob",
        value: { claim: claimToWire(decision.claim), lease: leaseToWire(decision.lease) },
      };
    case "release-job": {
      const { claim, failures, backoff } = decision;
      return {
        case: "releaseJob",
        value: { claim: claimToWire(claim), failures, backoff: backoffToWire(backoff) },
      };
    }
    case "cancel-job":
      return { case: "cancelJob", value: claimToWire(decision.claim) };
    case "complete-job": {
      const outputs = decision.outputs.map(blockMetaToWire);
      return { case: "completeJob", value: { claim: claimToWire(decision.claim), outputs } };
    }
    case "note-block":
      return { case: "noteBlock", value: decision };
    case "drop-block":
      return { case: "dropBlock", value: decision };
    case "discard-object": {
      const { ref, cause, replacements } = decision;
      return {
        case: "discardObject",
        value: { object: refToWire(ref), cause, replacements: [...replacements] },
      };
    }
    case "leave-out":
      return { case: "leaveOut", value: leftOutToWire(decision.block) };
    case "forget-block":
      return { case: "forgetBlock", value: decision.block };
    case "request-rebuild":
      return { case: "requestRebuild", value: true };
    case "finish-rebuild":
      return { case: "finishRebuild", value: { ...decision, lastToken: BigInt(decision.lastToken) } };
    case "add-rollup-job": {
      const { tenant, period } = decision;
      return {
        case: "addRollupJob",
        value: { tenant, level: period.kind.storedLevel, startMs: BigInt(period.startMs) },
      };
    }
    case "restore-rollup":
      return { case: "restoreRollup", value: { ...decision, rollup: blockMetaToWire(decision.rollup) } };
    case "end-deletion":
      return { case: "endDeletion", value: BigInt(decision.number) };
    case "lower-watermarks":
      return { case: "lowerWatermarks", value: BigInt(decision.toMs) };
    default:
      return assertNever(decision);
  }
}

/** @throws {InvalidArgumentError} if a field is missing or out of range. */
export function decisionFromWire({ kind }: WireDecision): Decision {
  switch (kind.case) {
    case "addJob": {
      const { work, blocks, outputLevel, backoff, lease } = kind.value;
      const targetKind = targetKindOfLevel(outputLevel);
      const job = { work: oneOf(WORKS, work), blocks, targetKind, backoff: backoffFromWire(backoff) };
      return { type: "add-job", ...job, lease: lease && leaseFromWire(lease) };
    }
    case "leaseJob":
      return {
        type: "lease-job",
        claim: claimFromWire(kind.value.claim),
        lease: leaseFromWire(kind.value.lease),
      };
    case "releaseJob": {
      const { claim, failures, backoff } = kind.value;
      return {
        type: "release-job",
        claim: claimFromWire(claim),
        failures,
        backoff: backoffFromWire(backoff),
      };
    }
    case "cancelJob":
      return { type: "cancel-job", claim: claimFromWire(kind.value) };
    case "completeJob": {
      const outputs = kind.value.outputs.map(blockFromWire);
      return { type: "complete-job", claim: claimFromWire(kind.value.claim), outputs };
    }
    case "noteBlock": {
      const { block, note, reason } = kind.value;
      return { type: "note-block", block, note: oneOf(NOTES, note), reason };
    }
    case "dropBlock":
      return { type: "drop-block", block: kind.value.block, cause: oneOf(DROP_CAUSES, kind.value.cause) };
    case "discardObject": {
      const { object, cause, replacements } = kind.value;
      if (!object) throw new InvalidArgumentError("an object is missing");
      return {
        type: "discard-object",
        ref: refFromWire(object),
        cause: oneOf(TOMBSTONE_CAUSES, cause),
        replacements,
      };
    }
    case "leaveOut": {
      const { object, problem, reason, minTimeMs, maxTimeMs } = kind.value;
      if (!object) throw new InvalidArgumentError("an object is missing");
      const times = { minTimeMs: safeNumber(minTimeMs), maxTimeMs: safeNumber(maxTimeMs) };
      const why = { problem: oneOf(LEFT_OUT_PROBLEMS, problem), reason };
      return { type: "leave-out", block: { ...refFromWire(object), ...why, ...times } };
    }
    case "forgetBlock":
      return { type: "forget-block", block: kind.value };
    case "requestRebuild":
      return { type: "request-rebuild" };
    case "finishRebuild": {
      const { requestCount, lastToken, hasLeftovers } = kind.value;
      return { type: "finish-rebuild", requestCount, lastToken: safeNumber(lastToken), hasLeftovers };
    }
    case "addRollupJob": {
      const period = rollupPeriodOf(kindOfLevel(kind.value.level), safeNumber(kind.value.startMs));
      if (!period) throw new InvalidArgumentError("no rollup has this level");
      return { type: "add-rollup-job", tenant: kind.value.tenant, period };
    }
    case "restoreRollup": {
      const { rollup, sourceCount } = kind.value;
      return { type: "restore-rollup", rollup: blockFromWire(rollup), sourceCount };
    }
    case "endDeletion":
      return { type: "end-deletion", number: safeNumber(kind.value) };
    case "lowerWatermarks":
      return { type: "lower-watermarks", toMs: safeNumber(kind.value) };
    case undefined:
      throw new InvalidArgumentError("a decision has no kind");
    default:
      return assertNever(kind);
  }
}

export function refToWire({ id, tenant, shard, kind, sizeBytes }: BlockRef): Omit<ObjectRef, "$typeName"> {
  return { block: id, tenant, shard, level: kind.storedLevel, sizeBytes: BigInt(sizeBytes) };
}

/** @throws {InvalidArgumentError} if no block can have this ID, tenant and shard. */
export function refFromWire({ block, tenant, shard, level, sizeBytes }: ObjectRef): BlockRef {
  const kind = kindOfLevel(level);
  if (!isUlid(block) || shard < 1 || !(kind.type === "segment" ? tenant === "" : isTenant(tenant)))
    throw new InvalidArgumentError("the place of an object is invalid");
  return { id: block, tenant, shard, kind, sizeBytes: safeNumber(sizeBytes) };
}

export function leftOutToWire(block: Omit<LeftOutBlock, "sinceMs">): WireLeftOutBlock {
  const { problem, reason, minTimeMs, maxTimeMs } = block;
  const times = { minTimeMs: BigInt(minTimeMs), maxTimeMs: BigInt(maxTimeMs) };
  return create(LeftOutBlockSchema, { object: refToWire(block), problem, reason, ...times });
}

export function claimToWire({ job, token }: JobClaim): { job: bigint; token: bigint } {
  return { job: BigInt(job), token: BigInt(token) };
}

/** @throws {InvalidArgumentError} if the claim is missing or out of range. */
export function claimFromWire(claim: WireClaim | undefined): JobClaim {
  if (!claim) throw new InvalidArgumentError("a claim is missing");
  return { job: safeNumber(claim.job), token: safeNumber(claim.token) };
}

/** @throws {InvalidArgumentError} if the unsigned `value` is above 2^53 - 1. */
export function safeNumber(value: bigint): number {
  if (value > Number.MAX_SAFE_INTEGER) throw new InvalidArgumentError(`a number is out of range: ${value}`);
  return Number(value);
}

function blockFromWire(wire: WireBlockMeta | undefined): BlockMeta {
  const checked = wire && checkWireBlock(wire);
  if (checked?.type !== "valid") throw new InvalidArgumentError(checked?.reason ?? "a block is missing");
  return checked.block;
}

function leaseToWire({ worker, endsMs }: Lease) {
  return { worker, endsMs: BigInt(endsMs) };
}

function leaseFromWire(lease: Decision_Lease | undefined): Lease {
  if (!lease?.worker) throw new InvalidArgumentError("a lease has no worker");
  return { worker: lease.worker, endsMs: safeNumber(lease.endsMs) };
}

function backoffToWire(backoff: JobBackoff | undefined) {
  return backoff && { ...backoff, untilMs: BigInt(backoff.untilMs) };
}

function backoffFromWire(wire: Decision_JobBackoff | undefined): JobBackoff | undefined {
  return wire && { count: wire.count, untilMs: safeNumber(wire.untilMs), reason: wire.reason };
}

function oneOf<Word extends string>(words: readonly Word[], text: string): Word {
  const word = words.find((each) => each === text);
  if (word === undefined) throw new InvalidArgumentError(`expected one of: ${words.join(", ")}`);
  return word;
}
