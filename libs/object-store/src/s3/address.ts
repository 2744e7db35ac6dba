import type { S3Settings } from "@hearth/config";

import { encode } from "../remote/http-client.ts";

export interface BucketAddress {
  /** Scheme, host and port. */
  readonly origin: string;
  /** Value of the `Host` header. */
  readonly host: string;
  /** `/bucket`, or empty if the host name contains the bucket. */
  readonly path: string;
}

/** Providers that prefer or require the bucket in the host name. */
const VIRTUAL_HOSTED =
  /^(?:s3[.-].*amazonaws\.com(?:\.cn)?|storage\.googleapis\.com|.*\.aliyuncs\.com|.*\.myqcloud\.com)$/u;
/** Other names are invalid in DNS, or contain dots, which wildcard certificates don't match. */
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
  return /[.-]([a-z]{2}(?:-[a-z]+)+-\d+)\.(?:vpce\.)?(?:amazonaws|backblazeb2|wasabisys|oraclecloud)\.com/u.exec(
    endpoint,
  )?.[1];
}
