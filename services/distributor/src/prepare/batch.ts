import { withIdleParts } from "@hearth/analysis/idle";
import { labelValue } from "@hearth/labels";
import { isGauge } from "@hearth/labels/known-types";
import { encodeProfileColumns, withSourceVersion, type ProfileColumns } from "@hearth/profile";
import { stringAt, unsymbolizedMappings, type Symbols } from "@hearth/symbols";

/**
 * A set of profiles from one tenant and service, encoded as columns. A worker thread encodes the
 * profiles with `encodeProfileColumns` from `@hearth/profile`, and the segment writer decodes them.
 */
export interface Batch {
  /** The value of the `service_name` label, which is the same for all series in the batch. */
  readonly serviceName: string;
  /** The fingerprint of the batch's first series, used to choose among the service's shards. */
  readonly fingerprint: bigint;
  /** The time of the first row, in Unix milliseconds. */
  readonly minTimeMs: number;
  /** Whether it has snapshots, such as those of a live heap. */
  readonly hasGauges?: boolean;
  readonly columns: Uint8Array;
}

/** The result of storing a batch or profile: undefined on success, or the error on failure. */
export type StoreOutcome = Error | undefined;

/**
 * A batch (one service's encoded profiles) produced by a worker thread, along with the metadata
 * needed to enforce limits and update metrics.
 */
export interface PreparedBatch extends Batch {
  /** The number of rows. A row is one profile of one series. */
  readonly rowCount: number;
  /** The distinct label names across all series in the batch. */
  readonly labelNames: readonly string[];
  /** The distinct profile types of all series, at most `MAX_PROFILE_TYPES_BYTES` in total. */
  readonly profileTypes: readonly string[];
  /** The time of the last row, in Unix milliseconds. */
  readonly maxTimeMs: number;
  /** The build IDs of the binaries that have unnamed frames. */
  readonly buildIds: readonly string[];
  readonly columns: Uint8Array<ArrayBuffer>;
}

/** These limits keep a crafted profile from burdening the main thread with build IDs. */
const MAX_BUILD_IDS = 256;
const MAX_BUILD_ID_BYTES = 40;

/** Encodes the columns of each service. Services without rows are left out. */
export function encodeBatches(
  services: readonly { readonly serviceName: string; readonly profile: ProfileColumns }[],
): PreparedBatch[] {
  return services
    .filter(({ profile }) => profile.rows.count > 0)
    .map(({ serviceName, profile }) => ({
      serviceName,
      fingerprint: profile.series[0]?.fingerprint ?? 0n,
      hasGauges: profile.series.some(({ labels }) => isGauge(labelValue(labels, "__profile_type__"))),
      rowCount: profile.rows.count,
      labelNames: labelNamesOf(profile),
      profileTypes: [...new Set(profile.series.map(({ labels }) => labelValue(labels, "__profile_type__")))],
      minTimeMs: profile.rows.timeMs.reduce((a, b) => Math.min(a, b)),
      maxTimeMs: profile.rows.timeMs.reduce((a, b) => Math.max(a, b)),
      buildIds: unsymbolizedBuildIds(profile.symbols),
      columns: encodeProfileColumns(withSourceVersion(withIdleParts(profile))),
    }));
}

function labelNamesOf({ series }: ProfileColumns): string[] {
  const names = new Set<string>();
  for (const { labels } of series) for (const { name } of labels) names.add(name);
  return [...names];
}

function unsymbolizedBuildIds(symbols: Symbols): string[] {
  const { mappings, strings } = symbols;
  const buildIds = new Set<string>();
  for (const mapping of unsymbolizedMappings(symbols)) {
    const index = mappings.buildId[mapping]!;
    const sizeBytes = strings.offsets[index + 1]! - strings.offsets[index]!;
    if (sizeBytes > 0 && sizeBytes <= MAX_BUILD_ID_BYTES) buildIds.add(stringAt(strings, index));
    if (buildIds.size === MAX_BUILD_IDS) break;
  }
  return [...buildIds];
}

/** Returns the batches' buffers, to transfer them to the main thread without copying. */
export function buffersOf(batches: readonly PreparedBatch[]): ArrayBuffer[] {
  return batches.map(({ columns }) => columns.buffer);
}
