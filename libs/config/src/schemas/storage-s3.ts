import { isJsonObject } from "../kind.ts";
import { setting, type Values } from "../setting.ts";

export type S3Settings = Values<typeof s3Fields>;

export const s3Fields = {
  s3BucketName: setting.string({
    flag: "storage.s3.bucket-name",
    default: "",
    category: "basic",
    doc: "Name of the S3 bucket, which must exist.",
  }),
  s3Endpoint: setting.string({
    flag: "storage.s3.endpoint",
    default: "",
    category: "basic",
    doc: "Address of the S3 server, as host, host:port or a URL without a path. Leave it empty for AWS.",
  }),
  s3Region: setting.string({
    flag: "storage.s3.region",
    default: "",
    category: "basic",
    doc: "Region of the bucket. If empty, it is taken from the endpoint or AWS_REGION, and corrected if the server names another one.",
  }),
  s3AccessKeyId: setting.string({
    flag: "storage.s3.access-key-id",
    default: "",
    category: "basic",
    doc: "Access key ID. If empty, credentials come from AWS_… variables, profile files, a web identity token, or the role of the container or instance.",
  }),
  s3SecretAccessKey: setting.secret({
    flag: "storage.s3.secret-access-key",
    default: "",
    category: "basic",
    doc: "Secret of the access key.",
  }),
  s3SessionToken: setting.secret({
    flag: "storage.s3.session-token",
    default: "",
    doc: "Session token, if the access key is a temporary one.",
  }),
  s3Insecure: setting.bool({
    flag: "storage.s3.insecure",
    default: false,
    category: "basic",
    doc: "Use HTTP instead of HTTPS, unless the endpoint is a URL.",
  }),
  s3SignatureVersion: setting.choice({
    flag: "storage.s3.signature-version",
    oneOf: ["v4", "v2"],
    default: "v4",
    doc: "How requests are signed: v4, or v2 for old servers.",
  }),
  s3BucketLookupType: setting.choice({
    flag: "storage.s3.bucket-lookup-type",
    oneOf: ["auto", "path-style", "virtual-hosted-style"],
    default: "auto",
    doc: "Whether the bucket is named in the path (path-style) or in the host name (virtual-hosted-style). With auto, the host name is used for AWS, Google, Alibaba and Tencent.",
  }),
  s3ForcePathStyle: setting.bool({
    flag: "storage.s3.force-path-style",
    default: false,
    doc: "Older spelling of -storage.s3.bucket-lookup-type=path-style.",
  }),
  s3SendContentMd5: setting.bool({
    flag: "storage.s3.send-content-md5",
    default: false,
    doc: "Send Content-MD5 with uploads. Buckets with Object Lock require it.",
  }),
  s3SseType: setting.choice({
    flag: "storage.s3.sse.type",
    oneOf: ["", "SSE-S3", "SSE-KMS", "SSE-C"],
    default: "",
    doc: "Server-side encryption: SSE-S3, SSE-KMS or SSE-C. If empty, the bucket's default applies.",
  }),
  s3SseKmsKeyId: setting.string({
    flag: "storage.s3.sse.kms-key-id",
    default: "",
    doc: "Key for SSE-KMS. If empty, the account's default key is used.",
  }),
  s3SseKmsEncryptionContext: setting.string({
    flag: "storage.s3.sse.kms-encryption-context",
    default: "",
    doc: "Encryption context for SSE-KMS, as a JSON object.",
  }),
  s3SseCustomerKey: setting.secret({
    flag: "storage.s3.sse.customer-key",
    default: "",
    doc: "Key for SSE-C: 32 bytes in base64. Objects can only be read with the key that they were written with.",
  }),
  s3TlsCaPath: setting.string({
    flag: "storage.s3.http.tls-ca-path",
    default: "",
    doc: "PEM file with the certificate authorities to trust instead of the built-in ones.",
  }),
  s3InsecureSkipVerify: setting.bool({
    flag: "storage.s3.http.insecure-skip-verify",
    default: false,
    doc: "Accept any certificate from the S3 server.",
  }),
  s3ConnectTimeoutMs: setting.durationMs({
    flag: "storage.s3.http.tls-handshake-timeout",
    flagAliases: ["storage.s3.tls-handshake-timeout"],
    default: "10s",
    doc: "Time limit for opening a connection, including the TLS handshake; 0s for none.",
  }),
  s3MaxConnections: setting.int({
    flag: "storage.s3.http.max-connections-per-host",
    flagAliases: ["storage.s3.max-connections-per-host"],
    default: 0,
    min: 0,
    doc: "Maximum number of connections to the S3 server; 0 for no limit.",
  }),
};

export function* s3Problems(settings: S3Settings): Generator<string> {
  if (!/^[\w.:-]+$/u.test(settings.s3BucketName))
    yield "-storage.s3.bucket-name must be the name of a bucket, without s3:// or a path; a path belongs in -storage.prefix";
  if (settings.s3Endpoint !== "" && !isEndpoint(settings.s3Endpoint))
    yield "-storage.s3.endpoint must be host, host:port, or an http(s) URL without a path or credentials";
  if (!/^[\w-]*$/u.test(settings.s3Region)) yield "-storage.s3.region must be a name such as eu-west-1";
  if ((settings.s3AccessKeyId === "") !== (settings.s3SecretAccessKey === ""))
    yield "-storage.s3.access-key-id and -storage.s3.secret-access-key must be set together";
  if (settings.s3ForcePathStyle && settings.s3BucketLookupType === "virtual-hosted-style")
    yield "-storage.s3.force-path-style contradicts -storage.s3.bucket-lookup-type=virtual-hosted-style";
  yield* encryptionProblems(settings);
}

/**
 * Validates the server-side encryption settings. Setting a key without the matching encryption type
 * is an error, because the key would otherwise be silently ignored.
 */
function* encryptionProblems(settings: S3Settings): Generator<string> {
  const { s3SseType: type, s3SseCustomerKey: key, s3SseKmsEncryptionContext: context } = settings;
  if (type === "SSE-C" && Buffer.from(key, "base64").length !== 32)
    yield "-storage.s3.sse.customer-key must be 32 bytes in base64, as made by: openssl rand -base64 32";
  if (type !== "SSE-C" && key !== "") yield "-storage.s3.sse.customer-key needs -storage.s3.sse.type=SSE-C";
  if (type !== "SSE-KMS" && settings.s3SseKmsKeyId !== "")
    yield "-storage.s3.sse.kms-key-id needs -storage.s3.sse.type=SSE-KMS";
  if (context !== "" && !isJsonObject(context))
    yield '-storage.s3.sse.kms-encryption-context must be a JSON object, such as {"team":"profiling"}';
}

function isEndpoint(text: string): boolean {
  const host = /^(?:https?:\/\/)?([^/@?#]+)\/?$/u.exec(text)?.[1];
  return host !== undefined && URL.canParse(`http://${host}`);
}
