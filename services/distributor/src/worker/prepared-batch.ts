import { labelValue } from "@hearth/labels";
import { encodeProfileColumns, type ProfileColumns } from "@hearth/profile";
import type { Batch } from "../batch.ts";

/**
 * A batch produced by a worker thread, along with the metadata needed to enforce limits and update
 * metrics.
 */
export interface PreparedBatch extends Batch {
  readonly rowCount: number;
  /** The distinct label names across all series in the batch. */
  readonly labelNames: readonly string[];
  /**
   * The distinct profile types across all series in the batch. Their combined length is limited by
   * `MAX_PROFILE_TYPES_BYTES`.
   */
  readonly profileTypes: readonly string[];
  readonly columns: Uint8Array<ArrayBuffer>;
}

/** Encodes the columns of each service. Services without rows are left out. */
export function encodeBatches(
  services: readonly { readonly serviceName: string; readonly profile: ProfileColumns }[],
): PreparedBatch[] {
  return services
    .filter(({ profile }) => profile.rows.count > 0)
    .map(({ serviceName, profile }) => ({
      serviceName,
      fingerprint: profile.series[0]?.fingerprint ?? 0n,
      rowCount: profile.rows.count,
      labelNames: [...new Set(profile.series.flatMap(({ labels }) => labels.map(({ name }) => name)))],
      profileTypes: [...new Set(profile.series.map(({ labels }) => labelValue(labels, "__profile_type__")))],
      columns: encodeProfileColumns(profile),
    }));
}

/**
 * Returns the batches' underlying buffers, so that they can be transferred to the main thread
 * rather than copied.
 */
export function buffersOf(batches: readonly PreparedBatch[]): ArrayBuffer[] {
  return batches.map(({ columns }) => columns.buffer);
}
