import type { S3Settings } from "@hearth/config";

import { encode } from "../remote/http-request.ts";

export interface BucketAddress {
  /** The scheme, host and port that requests are sent to. */
  readonly origin: string;
  /** Value of the `Host` header. */
  readonly host: string;
  /**
   * The path prefix `/<bucket>`, or an empty string if the bucket name is part of the host name.
   */
  readonly path: string;
}

/**
 * Matches the endpoints of providers that prefer or require virtual-hosted addressing, where the
 * bucket name is part of the host name.
 */
const VIRTUAL_HOSTED =
  /^(?:s3[.-].*amazonaws\.com(?:\.cn)?|storage\.googleapis\.com|.*\.aliyuncs\.com|.*\.myqcloud\.com)$/u;
/**
 * Matches bucket names that can safely be used as a subdomain. Such a name must be valid in DNS and
 * must not contain dots, because a wildcard certificate covers only one subdomain level.
 */
const HOST_LABEL = /^[a-z\d][a-z\d-]*$/u;

export function bucketAddress(settings: S3Settings, region: string): BucketAddress {
  const { s3BucketName: bucket, s3BucketLookupType: lookup } = settings;
  const url = endpointUrl(settings, region);
  const isInHost =
    lookup === "auto"
      ? !settings.s3ForcePathStyle && VIRTUAL_HOSTED.test(url.hostname) && HOST_LABEL.test(bucket)
      : lookup === "virtual-hosted-style";
  const host = isInHost ? `${bucket}.${url.host}` : url.host;
  return { origin: `${url.protocol}//${host}`, host, path: isInHost ? "" : `/${encode(bucket)}` };
}

function endpointUrl({ s3Endpoint, s3Insecure }: S3Settings, region: string): URL {
  const endpoint = s3Endpoint || "s3.amazonaws.com";
  const url = new URL(endpoint.includes("://") ? endpoint : `${s3Insecure ? "http" : "https"}://${endpoint}`);
  if (url.hostname === "s3.amazonaws.com")
    url.hostname = `s3.${region}.amazonaws.com${region.startsWith("cn-") ? ".cn" : ""}`;
  return url;
}

/** Finds the region in endpoints such as `s3.eu-west-1.amazonaws.com`. */
export function regionOfEndpoint(endpoint: string): string | undefined {
  return /[.-]([a-z]{2}(?:-[a-z]+){1,4}-\d+)\.(?:vpce\.)?(?:amazonaws|backblazeb2|wasabisys|oraclecloud)\.com/u.exec(
    endpoint,
  )?.[1];
}
