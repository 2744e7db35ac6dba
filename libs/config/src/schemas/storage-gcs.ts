import { isJsonObject } from "../kind.ts";
import { setting, type Values } from "../setting.ts";

export type GcsSettings = Values<typeof gcsFields>;

export const gcsFields = {
  gcsBucketName: setting.string({
    flag: "storage.gcs.bucket-name",
    default: "",
    category: "basic",
    doc: "Name of the Google Cloud Storage bucket, which must exist.",
  }),
  gcsServiceAccount: setting.secret({
    flag: "storage.gcs.service-account",
    default: "",
    doc: "Contents of a service account's JSON key. If empty, Application Default Credentials are used, which include Workload Identity.",
  }),
  gcsEndpoint: setting.string({
    flag: "storage.gcs.endpoint",
    default: "",
    doc: "URL of a private endpoint or an emulator. No credentials are sent to http:// URLs.",
  }),
};

export function* gcsProblems({
  gcsBucketName,
  gcsServiceAccount,
  gcsEndpoint,
}: GcsSettings): Generator<string> {
  if (!/^[\w.-]+$/u.test(gcsBucketName))
    yield "-storage.gcs.bucket-name must be the name of a bucket, without gs:// or a path; a path belongs in -storage.prefix";
  if (gcsEndpoint !== "" && !URL.parse(gcsEndpoint)?.protocol.startsWith("http"))
    yield "-storage.gcs.endpoint must be an http(s) URL";
  if (gcsServiceAccount !== "" && !isJsonObject(gcsServiceAccount))
    yield "-storage.gcs.service-account must be the contents of a JSON key; to name a file, set GOOGLE_APPLICATION_CREDENTIALS";
}
