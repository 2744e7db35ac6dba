import { InvalidArgumentError, shorten } from "@hearth/errors";
import { normalizeBuildId, type BuildLocation } from "@hearth/object-store";
import type { Clock } from "@hearth/runtime";
import { MAX_UPLOAD_MS, type DebugInfoStore } from "@hearth/tenant-store/debug-files";
import type { BinariesInUse } from "./binaries-in-use.ts";
import type { DebugInfoSettings } from "./config.ts";
import type { DebugInfoMetrics } from "./metrics.ts";
import type { UploadLimits } from "./upload-limits.ts";

/** The dependencies that the RPC methods and the upload route share. */
export interface Uploads {
  readonly settings: DebugInfoSettings;
  readonly store: DebugInfoStore;
  readonly limits: UploadLimits;
  readonly inUse: BinariesInUse;
  readonly metrics: DebugInfoMetrics;
  readonly clock: Clock;
}

/**
 * The bytes that we charge for each request that creates objects. This charge makes the byte rate
 * limit also bound the number of objects.
 */
export const REQUEST_COST_BYTES = 256 << 10;

/** @throws {InvalidArgumentError} if `gnuBuildId` is malformed. */
export function buildOf(tenant: string, { gnuBuildId }: { readonly gnuBuildId: string }): BuildLocation {
  const buildId = normalizeBuildId(gnuBuildId);
  if (buildId !== undefined) return { tenant, buildId };
  throw new InvalidArgumentError(
    `invalid gnu_build_id "${shorten(gnuBuildId)}": expected 2 to 40 hexadecimal digits, as readelf -n shows them`,
  );
}

export function uploadTimeoutMs(settings: DebugInfoSettings): number {
  return Math.min(settings.uploadTimeoutMs || Infinity, MAX_UPLOAD_MS);
}
