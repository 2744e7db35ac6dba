import { hash } from "node:crypto";
import { closeSync, openSync, readdirSync, readSync, statSync } from "node:fs";
import { join, relative } from "node:path";

export interface S3Reply {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Buffer | string;
}

export interface StoredObject {
  readonly bytes: Buffer;
  readonly modified: Date;
}

/** An object in memory or in a file. */
interface Content {
  readonly sizeBytes: number;
  readonly modified: Date;
  read(start: number, end: number): Buffer;
}

/** The in-memory bucket of the test server. Each operation returns the reply that S3 would send. */
export class S3Bucket {
  readonly objects = new Map<string, StoredObject>();
  readonly #files = new Map<string, Content>();

  /** Adds the files of a folder as objects, without loading them. They are never changed. */
  addFolder(folder: string): void {
    for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
      const path = join(entry.parentPath, entry.name);
      if (entry.isFile()) this.#files.set(relative(folder, path), fileContent(path));
    }
  }

  put(key: string, object: StoredObject, ifNoneMatch: string | undefined): S3Reply {
    if (ifNoneMatch === "*" && this.#contentOf(key)) return errorReply(412, "PreconditionFailed");
    this.objects.set(key, object);
    return { status: 200, headers: { etag: `"${hash("md5", object.bytes)}"` } };
  }

  get(key: string, range: string | undefined): S3Reply {
    const object = this.#contentOf(key);
    if (object === undefined) return errorReply(404, "NoSuchKey");
    const headers = { "last-modified": object.modified.toUTCString() };
    if (range === undefined) return { status: 200, headers, body: object.read(0, object.sizeBytes) };
    const [first = 0, last = 0] = range.slice("bytes=".length).split("-").map(Number);
    const body = object.read(first, Math.min(last + 1, object.sizeBytes));
    if (body.length === 0) return errorReply(416, "InvalidRange");
    const contentRange = `bytes ${first}-${first + body.length - 1}/${object.sizeBytes}`;
    return { status: 206, headers: { ...headers, "content-range": contentRange }, body };
  }

  delete(key: string): S3Reply {
    this.objects.delete(key);
    this.#files.delete(key);
    return { status: 204 };
  }

  /**
   * Handles a ListObjectsV2 request. We use the last key or prefix on each page as the continuation
   * token.
   */
  list(query: URLSearchParams): S3Reply {
    const prefix = query.get("prefix") ?? "";
    const nameOf = (key: string): string => {
      const slash = query.has("delimiter") ? key.indexOf("/", prefix.length) : -1;
      return slash === -1 ? key : key.slice(0, slash + 1);
    };
    const keys = [...this.objects.keys(), ...this.#files.keys()].filter(
      (key) => key.startsWith(prefix) && compare(key, query.get("start-after") ?? "") > 0,
    );
    const names = [...new Set(keys.map(nameOf))]
      .filter((name) => compare(name, query.get("continuation-token") ?? "") > 0)
      .sort(compare);
    const page = names.slice(0, Number(query.get("max-keys") ?? 1000));
    const more =
      page.length < names.length
        ? { IsTruncated: "true", NextContinuationToken: page.at(-1)! }
        : { IsTruncated: "false" };
    const entries = page.map((name) => this.#entry(name)).join("");
    return { status: 200, body: `<ListBucketResult>${elements(more)}${entries}</ListBucketResult>` };
  }

  #contentOf(key: string): Content | undefined {
    const object = this.objects.get(key);
    if (object === undefined) return this.#files.get(key);
    const { bytes, modified } = object;
    return { sizeBytes: bytes.length, modified, read: (start, end) => bytes.subarray(start, end) };
  }

  #entry(name: string): string {
    const object = this.#contentOf(name);
    if (object === undefined) return `<CommonPrefixes>${elements({ Prefix: name })}</CommonPrefixes>`;
    const fields = {
      Key: name,
      ETag: '"0"',
      Size: String(object.sizeBytes),
      LastModified: object.modified.toISOString(),
    };
    return `<Contents>${elements(fields)}</Contents>`;
  }
}

export function errorReply(status: number, code: string, details: Record<string, string> = {}): S3Reply {
  return { status, body: `<Error>${elements({ Code: code, ...details })}</Error>` };
}

function fileContent(path: string): Content {
  const { size, mtime } = statSync(path);
  function read(start: number, end: number): Buffer {
    const bytes = Buffer.alloc(Math.max(0, end - start));
    const file = openSync(path, "r");
    readSync(file, bytes, 0, bytes.length, start);
    closeSync(file);
    return bytes;
  }
  return { sizeBytes: size, modified: mtime, read };
}

function elements(fields: Readonly<Record<string, string | undefined>>): string {
  const escape = (text = ""): string => text.replaceAll(/[<>&'"]/gu, (each) => `&#${each.charCodeAt(0)};`);
  return Object.entries(fields)
    .map(([name, text]) => `<${name}>${escape(text)}</${name}>`)
    .join("");
}

/** S3 sorts keys by their bytes in UTF-8, which is the order of their code points. */
function compare(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}
