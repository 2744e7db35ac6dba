import { join } from "node:path";
import type { StorageSettings } from "@hearth/config";
import { withDiskErrors } from "@hearth/errors";
import type { Clock, Random } from "@hearth/runtime";

import { FilesystemObjectStore } from "./filesystem/filesystem-object-store.ts";
import { keyPrefixOf } from "./key.ts";
import type { ObjectStore } from "./object-store.ts";
import type { BucketClient } from "./remote/bucket-client.ts";

/**
 * A client factory for each remote backend. The client libraries are large, so we import them
 * lazily. That way, a process loads only the library that it uses.
 */
const CLIENTS = {
  s3: async (settings, clock) => (await import("./s3/s3-client.ts")).openS3Client(settings, clock),
  gcs: async (settings) => new (await import("./gcs/gcs-client.ts")).GcsClient(settings),
  azure: async (settings) => (await import("./azure/azure-client.ts")).openAzureClient(settings),
} satisfies Record<string, (settings: StorageSettings, clock: Clock) => Promise<BucketClient>>;

/**
 * Opens the configured bucket. A remote bucket is not contacted until the first operation.
 *
 * @throws {DiskError} if the directory of a filesystem bucket is unusable.
 * @throws {FailedPreconditionError} if a setting turns out to be invalid.
 */
export async function openObjectStore(
  settings: StorageSettings,
  deps: { readonly clock: Clock; readonly random: Random },
  signal: AbortSignal,
): Promise<ObjectStore & AsyncDisposable> {
  if (settings.backend !== "filesystem") {
    const { RemoteObjectStore } = await import("./remote/remote-object-store.ts");
    return new RemoteObjectStore(await CLIENTS[settings.backend](settings, deps.clock), settings, deps);
  }
  const dir = bucketLocation(settings);
  const store = new FilesystemObjectStore({ dir }, deps);
  await withDiskErrors(dir, () => store.start(signal));
  return store;
}

/** Returns the bucket's directory or URL, including the storage prefix. */
export function bucketLocation(settings: StorageSettings): string {
  if (settings.backend === "filesystem") return join(settings.filesystemDir, settings.prefix);
  const urls = {
    s3: `s3://${settings.s3BucketName}`,
    gcs: `gs://${settings.gcsBucketName}`,
    azure: `az://${settings.azureContainerName}`,
  };
  return `${urls[settings.backend]}/${keyPrefixOf(settings.prefix)}`;
}
