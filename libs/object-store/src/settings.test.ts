import { describe, expect, it } from "@jest/globals";

import { bucketAddress, regionOfEndpoint } from "./s3/s3-connection.ts";
import { settingsOf } from "../test/open-store.ts";

/** Parses space-separated storage flags, which are written without their `-storage.` prefix. */
const parse = (flags: string) =>
  settingsOf(`backend=s3 s3.bucket-name=b ${flags}`.split(" ").map((flag) => `-storage.${flag}`));

describe("storage settings", () => {
  it.each([
    ["s3.endpoint=", "https://b.s3.eu-west-1.amazonaws.com"],
    ["s3.endpoint=s3.amazonaws.com", "https://b.s3.eu-west-1.amazonaws.com"],
    ["s3.bucket-name=a.b", "https://s3.eu-west-1.amazonaws.com/a.b"],
    ["s3.force-path-style", "https://s3.eu-west-1.amazonaws.com/b"],
    ["s3.endpoint=minio:9000 s3.insecure", "http://minio:9000/b"],
    ["s3.endpoint=http://[::1]:9000/", "http://[::1]:9000/b"],
    ["s3.endpoint=ceph:443 s3.bucket-lookup-type=virtual-hosted-style", "https://b.ceph"],
    ["s3.endpoint=oss-eu-central-1.aliyuncs.com", "https://b.oss-eu-central-1.aliyuncs.com"],
  ])("%s leads to %s", (flags, url) => {
    const { origin, path } = bucketAddress(parse(flags), "eu-west-1");
    expect(origin + path).toBe(url);
  });

  it.each([
    ["s3.dualstack.us-gov-west-1.amazonaws.com", "us-gov-west-1"],
    ["s3-eu-west-1.amazonaws.com", "eu-west-1"],
    ["s3.us-west-004.backblazeb2.com", "us-west-004"],
    ["minio.my-cluster-1.svc", undefined],
  ])("the region of %s is %s", (endpoint, region) => {
    expect(regionOfEndpoint(endpoint)).toBe(region);
  });

  it.each([
    ["backend=swift", "s3api"],
    ["backend=cos", "myqcloud.com"],
    ["s3.bucket-name=s3://b/x", "a path belongs in -storage.prefix"],
    ["s3.endpoint=https://host/bucket", "without a path"],
    ["s3.access-key-id=a", "must be set together"],
    ["s3.sse.kms-key-id=k", "needs -storage.s3.sse.type=SSE-KMS"],
    ["s3.sse.type=SSE-C s3.sse.customer-key=short", "32 bytes"],
    ["s3.bucketname=b", "storage.s3.bucket-name"],
    ["backend=gcs gcs.bucket-name=b gcs.service-account=/key.json", "GOOGLE_APPLICATION_CREDENTIALS"],
    ["backend=azure", "-storage.azure.container-name"],
  ])("%s is rejected with advice", (flags, advice) => {
    expect(() => parse(flags)).toThrow(advice);
  });

  it.each([
    "s3.native-aws-auth-enabled=true",
    "s3.http.idle-conn-timeout=10m",
    "s3.expect-continue-timeout=1s",
    "s3.max-idle-connections-per-host=100",
    "s3.tls-handshake-timeout=10s",
    "azure.max-retries=3",
  ])("the original's %s is accepted", (flag) => {
    expect(parse(flag)).toEqual(parse("prefix="));
  });
});
