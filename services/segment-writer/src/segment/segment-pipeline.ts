/**
 * The pipeline that builds, uploads and registers closed segments (a shard's buffered pushes, which
 * become one block). Once `store` resolves, the segment is in object storage and has been either
 * registered with the metastore or recorded in a dead letter, an object from which the metastore
 * registers it later.
 */
import { type BuiltSegment, SEGMENT } from "@hearth/block";
import { blockObjectKey, deadLetterKey, type BlockLocation } from "@hearth/object-store";
import { withTimeLimit, type Clock, type Random, UlidFactory } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

import type { SegmentWriterMetrics } from "../metrics.ts";
import { BlockRejectedError, type BlockRegistrar } from "../registration/block-registrar.ts";
import type { SegmentUploader } from "../upload/segment-uploader.ts";
import type { ClosedSegment } from "./open-segment.ts";
import type { SegmentBuilder } from "./segment-builder.ts";

/**
 * The time limit for building a segment. A build takes only a second or two even on a busy machine,
 * so if this limit is reached, we assume that the thread is stuck and terminate it.
 */
const BUILD_LIMIT = { ms: 30_000, what: "segment build" };

export interface SegmentPipelineDeps {
  readonly builder: SegmentBuilder;
  readonly uploader: SegmentUploader;
  readonly registrar: BlockRegistrar;
  readonly random: Random;
  readonly clock: Clock;
  readonly metrics: SegmentWriterMetrics;
  readonly logger: Logger;
  /** Name of this host, stored in the metadata of each segment. */
  readonly createdBy: string;
}

/** A segment that is built but not stored yet. */
export interface UnstoredSegment extends BuiltSegment {
  readonly location: BlockLocation;
}

/** Builds segments, uploads them to the bucket and registers them with the metastore. */
export class SegmentPipeline {
  readonly #settings: { readonly metadataDlqEnabled: boolean };
  readonly #deps: SegmentPipelineDeps;
  /** A shard's segments get consecutive IDs, so that a merged block can list them as ranges. */
  readonly #ulids = new Map<number, UlidFactory>();

  constructor(settings: { readonly metadataDlqEnabled: boolean }, deps: SegmentPipelineDeps) {
    this.#settings = settings;
    this.#deps = deps;
  }

  /**
   * Assigns the segment a block ID and encodes it. Failures in individual datasets (one service's
   * profiles) are reported in the result.
   *
   * @throws {DomainError} if the whole build fails.
   */
  async build(segment: ClosedSegment): Promise<UnstoredSegment> {
    const { builder, clock, createdBy, metrics, registrar } = this.#deps;
    const { shard, datasets } = segment;
    const startedMs = clock.monotonicMs();
    const ulids = this.#ulids.get(shard) ?? new UlidFactory(this.#deps, { isConsecutive: true });
    this.#ulids.set(shard, ulids);
    const id = ulids.next();
    const maxFormatVersion = registrar.blockFormat;
    metrics.blockFormat.set(maxFormatVersion);
    const built = await withTimeLimit(BUILD_LIMIT, clock, (signal) =>
      builder.build({ id, shard, createdBy, datasets, maxFormatVersion }, signal),
    );
    metrics.flushHeadsSeconds.observe({ shard: String(shard) }, (clock.monotonicMs() - startedMs) / 1000);
    return { ...built, location: { tenant: "", kind: SEGMENT, shard, id } };
  }

  /**
   * Uploads and registers a segment. Does nothing if the segment has no datasets.
   *
   * @throws {DomainError} if the upload or registration fails. The segment may still become visible
   *   to queries later.
   */
  async store(segment: UnstoredSegment): Promise<void> {
    const { location, bytes } = segment;
    if (bytes.length === 0) return;
    await this.#deps.uploader.upload(blockObjectKey(location), bytes);
    this.#deps.metrics.segmentBytes.observe({ shard: String(location.shard) }, bytes.length);
    await this.#register(segment);
  }

  async #register({ location, meta, packedMeta }: UnstoredSegment): Promise<void> {
    const { clock, logger, metrics, registrar, uploader } = this.#deps;
    const startedMs = clock.monotonicMs();
    const observe = (status: "success" | "error"): void =>
      metrics.storeMetadataSeconds.observe({ status }, (clock.monotonicMs() - startedMs) / 1000);
    try {
      await registrar.register(location.id, packedMeta);
      observe("success");
    } catch (error) {
      observe("error");
      if (error instanceof BlockRejectedError || !this.#settings.metadataDlqEnabled) throw error;
      logger.warn("segment was not registered, writing a dead letter", {
        block: location.id,
        error,
      });
      await uploader.putDeadLetter(deadLetterKey(location), meta);
    }
  }
}
