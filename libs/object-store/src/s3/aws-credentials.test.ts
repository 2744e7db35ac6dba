/** Runs the real AWS SDK against local stand-ins for STS and the metadata services. */
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { ManualClock, S3TestServer } from "@hearth/testing";

import { openStore, reportOf, signal } from "../../test/open-store.ts";

const ROLE = "arn:aws:iam::123456789012:role/hearth";
const EXPIRATION = "2100-01-01T00:00:00Z";

describe("AWS credentials", () => {
  const originalEnvironment = process.env;
  const dir = mkdtempSync(join(tmpdir(), "hearth-aws-"));
  const file = join(dir, "secret");
  const issuer = createServer((request, response) => void issue(request).then((body) => response.end(body)));
  let url: string;
  let currentKey: string;

  /**
   * Responds to a request for credentials. The fake STS echoes the web identity token as the access
   * key ID, so tests can see whether the token file was read again.
   */
  async function issue(request: IncomingMessage): Promise<string> {
    const token = new URLSearchParams(await text(request)).get("WebIdentityToken");
    if (token !== null) {
      return `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
        <AccessKeyId>${token}</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
        <SessionToken>t</SessionToken><Expiration>${EXPIRATION}</Expiration>
        </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`;
    }
    if (!request.url?.endsWith("/role")) return "role";
    return JSON.stringify({
      AccessKeyId: currentKey,
      SecretAccessKey: "s",
      Token: "t",
      Expiration: EXPIRATION,
    });
  }

  /**
   * Replaces the whole environment, so that the SDK cannot find real credentials or contact AWS.
   */
  function setEnvironment(variables: NodeJS.ProcessEnv): void {
    process.env = {
      HOME: dir,
      AWS_ENDPOINT_URL_STS: url,
      AWS_EC2_METADATA_SERVICE_ENDPOINT: url,
      ...variables,
    };
  }

  function written(content: string): string {
    writeFileSync(file, content);
    return file;
  }

  const withoutKey = ({ flags }: S3TestServer): string[] =>
    flags.filter((flag) => !flag.includes("access-key"));

  beforeAll(async () => {
    await once(issuer.listen(0, "127.0.0.1"), "listening");
    url = `http://127.0.0.1:${(issuer.address() as AddressInfo).port}`;
  });
  afterAll(async () => {
    process.env = originalEnvironment;
    await issuer[Symbol.asyncDispose]();
    rmSync(dir, { recursive: true });
  });

  it.each<[identity: string, provide: (key: string) => NodeJS.ProcessEnv]>([
    [
      "access key …0002 from AWS_ACCESS_KEY_ID",
      (key) => ({ AWS_ACCESS_KEY_ID: key, AWS_SECRET_ACCESS_KEY: "s\n", AWS_SESSION_TOKEN: "t" }),
    ],
    [
      "AWS profile ops",
      (key) => ({
        AWS_PROFILE: "ops",
        AWS_SHARED_CREDENTIALS_FILE: written(
          `[ops]\naws_access_key_id=${key}\naws_secret_access_key=s\naws_session_token=t\n`,
        ),
      }),
    ],
    [`role ${ROLE}`, (key) => ({ AWS_ROLE_ARN: ROLE, AWS_WEB_IDENTITY_TOKEN_FILE: written(key) })],
    ["the role of the container", () => ({ AWS_CONTAINER_CREDENTIALS_FULL_URI: `${url}/role` })],
    ["the role of the EC2 instance", () => ({})],
  ])("are found, rotated and named in errors: %s", async (identity, provide) => {
    await using s3 = await S3TestServer.start();
    const clock = new ManualClock();
    s3.skewMs = clock.nowMs() - Date.now();
    const rotateTo = (key: string): void => {
      currentKey = key;
      setEnvironment(provide(key));
      s3.accounts.clear();
      s3.accounts.set(key, { secretAccessKey: "s", sessionToken: "t" });
    };
    rotateTo("key-0001");
    await using store = await openStore([...withoutKey(s3), "-storage.max-retries=0"], clock);
    await store.delete("k", signal);
    await clock.advance(5_000);
    rotateTo("key-0002");
    expect(await reportOf(store.delete("k", signal))).toMatch(/^InvalidAccessKeyId/u);
    await store.delete("k", signal);
    s3.plan = () => "access-denied";
    expect(await reportOf(store.delete("k", signal))).toContain(`on DeleteObject as ${identity}:`);
  });

  it("are explained if there are none", async () => {
    await using s3 = await S3TestServer.start();
    setEnvironment({ AWS_EC2_METADATA_DISABLED: "true" });
    await using store = await openStore(withoutKey(s3));
    expect(await reportOf(store.get("k", signal))).toMatch(/^NoCredentials.*AWS_ACCESS_KEY_ID/u);
  });
});
