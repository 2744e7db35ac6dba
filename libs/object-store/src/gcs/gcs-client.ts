import { pipeline } from "node:stream/promises";
import { Storage, type Bucket, type FileMetadata, type GetFilesOptions } from "@google-cloud/storage";
import type { GcsSettings } from "@hearth/config";

import type { ByteRange, ListEntry, ObjectInfo, PutOptions } from "../object-store.ts";
import { md5Of, rangeOfResponse, readBody, slicesOf } from "../remote/body.ts";
import {
  asRequestError,
  kindOfStatus,
  PAGE_ENTRIES,
  RequestError,
  type BucketClient,
  type Operation,
  type OperationFacts,
  type Page,
  type PageRequest,
} from "../remote/bucket-client.ts";

const OPERATIONS = {
  put: { name: "objects.insert", permission: "storage.objects.create" },
  get: { name: "objects.get", permission: "storage.objects.get" },
  delete: { name: "objects.delete", permission: "storage.objects.delete" },
  list: { name: "objects.list", permission: "storage.objects.list" },
};

/** Backstop for abandoned uploads. The library's default of one minute is too short for blocks. */
const UPLOAD_TIMEOUT_MS = 15 * 60_000;

/**
 * Google Cloud Storage. Canceled requests run to their end in the background: the library accepts
 * no signal, and destroying one of its streams closes the connections of all other requests.
 */
export class GcsClient implements BucketClient {
  readonly #bucket: Bucket;
  readonly #identity: string;

  constructor({ gcsBucketName, gcsServiceAccount, gcsEndpoint }: GcsSettings) {
    const credentials =
      gcsServiceAccount === "" ? undefined : (JSON.parse(gcsServiceAccount) as { client_email?: string });
    const storage = new Storage({
      retryOptions: { autoRetry: false },
      ...(credentials ? { credentials } : {}),
      ...(gcsEndpoint === ""
        ? {}
        : { apiEndpoint: gcsEndpoint, useAuthWithCustomEndpoint: !gcsEndpoint.startsWith("http://") }),
    });
    this.#bucket = storage.bucket(gcsBucketName);
    this.#identity = credentials
      ? (credentials.client_email ?? "the account in -storage.gcs.service-account")
      : "the application default credentials";
  }

  async put(key: string, bytes: Uint8Array, { ifNoneMatch }: PutOptions): Promise<void> {
    const metadata = {
      contentType: "application/octet-stream",
      md5Hash: (await md5Of(bytes)).toString("base64"),
    };
    const upload = this.#bucket.file(key).createWriteStream({
      resumable: false,
      timeout: UPLOAD_TIMEOUT_MS,
      // The server checks the MD5. The library's own check computes CRC32C in JavaScript.
      validation: false,
      metadata,
      ...(ifNoneMatch ? { preconditionOpts: { ifGenerationMatch: 0 } } : {}),
    });
    await pipeline(slicesOf(bytes), upload).catch(throwRequestError);
  }

  async get(key: string, range: ByteRange | undefined): Promise<Uint8Array> {
    const download = this.#bucket.file(key).createReadStream({
      validation: false,
      ...(range ? { start: range.offset, end: range.offset + range.length - 1 } : {}),
    });
    let contentRange: string | undefined;
    download.on("response", ({ headers }: { headers: Record<string, string> }) => {
      contentRange = headers["content-range"];
    });
    const body = await this.#onObject(readBody(download));
    return range ? rangeOfResponse(body, contentRange, range) : body;
  }

  async head(key: string): Promise<ObjectInfo> {
    const [metadata] = await this.#onObject(this.#bucket.file(key).getMetadata());
    return infoOf(metadata);
  }

  async delete(key: string): Promise<void> {
    await this.#onObject(this.#bucket.file(key).delete());
  }

  async list({ prefix, delimiter, startAfter, token }: PageRequest): Promise<Page> {
    const [files, , response] = await this.#getFiles({
      prefix,
      maxResults: PAGE_ENTRIES,
      ...(delimiter ? { delimiter } : {}),
      ...(startAfter ? { startOffset: startAfter } : {}),
      ...(token ? { pageToken: token } : {}),
    });
    const { prefixes = [], nextPageToken } = response as { prefixes?: string[]; nextPageToken?: string };
    const objects = files.map(({ name, metadata }): ListEntry => ({
      type: "object",
      key: name,
      ...infoOf(metadata),
    }));
    const folders = prefixes.map((folder): ListEntry => ({ type: "prefix", prefix: folder }));
    return { entries: [...objects, ...folders], nextToken: nextPageToken || undefined };
  }

  describe(operation: Operation): OperationFacts {
    const { name, permission } = OPERATIONS[operation];
    return {
      name,
      permission: `${permission} on the bucket, which roles/storage.objectUser includes`,
      identity: this.#identity,
      bucket: this.#bucket.name,
      endpoint: this.#bucket.storage.apiEndpoint,
    };
  }

  /** The library shares its connections within the process, and idle ones don't keep it alive. */
  async [Symbol.asyncDispose](): Promise<void> {}

  #getFiles(options: GetFilesOptions) {
    return this.#bucket.getFiles({ ...options, autoPaginate: false }).catch(throwRequestError);
  }

  /** Waits for a request about an object, where a 404 can also mean that the bucket is missing. */
  async #onObject<T>(request: Promise<T>): Promise<T> {
    try {
      return await request;
    } catch (error) {
      const { code, message } = error as ApiFailure;
      if (code !== 404) throwRequestError(error);
      if (!message.includes("No such object")) await this.#getFiles({ maxResults: 1 });
      throw new RequestError("missing", "HTTP 404");
    }
  }
}

interface ApiFailure {
  /** The HTTP status, or the code of a system error. */
  readonly code?: number | string;
  readonly message: string;
}

function throwRequestError(error: unknown): never {
  const { code, message } = error as ApiFailure;
  if (typeof code !== "number") throw asRequestError(error);
  const explanation = code === 404 ? "create the bucket, or correct -storage.gcs.bucket-name" : message;
  throw new RequestError(kindOfStatus(code), `HTTP ${code}`, explanation);
}

function infoOf({ size = 0, updated = "" }: FileMetadata): ObjectInfo {
  return { sizeBytes: Number(size), modifiedUnixMs: Date.parse(updated) };
}
