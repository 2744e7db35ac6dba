import { MAX_GZIP_OVERHEAD_BYTES } from "@hearth/formats/pprof";
import type { TenantLimits } from "@hearth/limits";

/** A size limit for a request body as received, and the setting that it comes from. */
export interface BodyLimit {
  /** The limit, or 0 if there is none. */
  readonly bytes: number;
  /** The setting's YAML key. */
  readonly key: string;
  /** The setting's flag. */
  readonly setting: string;
}

export function bodyLimitOf({ ingestionBodyLimitMb }: TenantLimits): BodyLimit {
  return {
    bytes: ingestionBodyLimitMb * 2 ** 20,
    key: "ingestion_body_limit_mb",
    setting: "-distributor.ingestion-body-limit-mb",
  };
}

/**
 * Returns the limit for a multipart form with pprof. It leaves room for two profiles, because a
 * form may have both a `profile` and a `prev_profile` part.
 */
export function pprofFormLimitOf(limits: TenantLimits): BodyLimit {
  const body = bodyLimitOf(limits);
  const bytes = 2 * (limits.maxProfileSizeBytes + MAX_GZIP_OVERHEAD_BYTES);
  if (limits.maxProfileSizeBytes === 0 || (body.bytes > 0 && body.bytes <= bytes)) return body;
  return { bytes, key: "max_profile_size_bytes", setting: "-validation.max-profile-size-bytes" };
}
