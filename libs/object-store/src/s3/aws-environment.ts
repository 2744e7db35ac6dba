/**
 * Looks up the AWS region and credentials in the standard locations, such as environment variables
 * and profile files.
 */
import type { S3Settings } from "@hearth/config";

import { RequestError } from "../remote/bucket-client.ts";
import type { Credentials } from "./credentials.ts";

/**
 * Maps the tags that the AWS SDK uses for credential sources to the descriptions that we show in
 * error messages.
 */
const SOURCES = [
  ["CREDENTIALS_ENV_VARS_STS_WEB_ID_TOKEN", () => `role ${process.env["AWS_ROLE_ARN"]}`],
  ["CREDENTIALS_PROFILE", () => `AWS profile ${process.env["AWS_PROFILE"] ?? "default"}`],
  ["CREDENTIALS_HTTP", () => "the role of the container"],
  ["CREDENTIALS_ENV_VARS", (id: string) => `${keyName(id)} from AWS_ACCESS_KEY_ID`],
] as const;

export function regionOfEnvironment(): string | undefined {
  return process.env["AWS_REGION"] || process.env["AWS_DEFAULT_REGION"] || undefined;
}

/**
 * Returns the credentials from the settings, or asks the AWS SDK if none are configured. Token and
 * profile files are read again on every call, because they may have been rotated.
 *
 * @throws {RequestError} if no credentials can be found.
 */
export async function fetchCredentials(settings: S3Settings, region: string): Promise<Credentials> {
  if (settings.s3AccessKeyId === "") return fetchFromSdk(region);
  // Trim the values, because Kubernetes secrets that were created with `echo` end in a newline.
  const accessKeyId = settings.s3AccessKeyId.trim();
  return {
    accessKeyId,
    secretAccessKey: settings.s3SecretAccessKey.trim(),
    sessionToken: settings.s3SessionToken.trim() || undefined,
    expiresUnixMs: Infinity,
    identity: `${keyName(accessKeyId)} from -storage.s3.access-key-id`,
  };
}

async function fetchFromSdk(region: string): Promise<Credentials> {
  const { defaultProvider } = await import("@aws-sdk/credential-provider-node");
  try {
    const found = await defaultProvider({ ignoreCache: true, clientConfig: { region } })();
    const accessKeyId = found.accessKeyId.trim();
    const tags = Object.keys((found as { $source?: object }).$source ?? {});
    const source = SOURCES.find(([tag]) => tags.some((each) => each.startsWith(tag)));
    return {
      accessKeyId,
      secretAccessKey: found.secretAccessKey.trim(),
      sessionToken: found.sessionToken?.trim(),
      expiresUnixMs: found.expiration?.getTime() ?? Infinity,
      identity: source?.[1](accessKeyId) ?? "the role of the EC2 instance",
    };
  } catch (error) {
    const role = process.env["AWS_ROLE_ARN"];
    const advice = role
      ? `check that role ${role} trusts the token in AWS_WEB_IDENTITY_TOKEN_FILE`
      : "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the pod or instance a role";
    throw new RequestError("rejected", "NoCredentials", `${advice}: ${(error as Error).message}`);
  }
}

/**
 * Describes an access key for error messages. We show only the last four characters of the key ID,
 * in case someone has entered the secret key as the ID by mistake.
 */
function keyName(accessKeyId: string): string {
  return `access key …${accessKeyId.slice(-4)}`;
}
