import { bytesTag, WireReader } from "@hearth/columns/protobuf";
import { InvalidArgumentError } from "@hearth/errors";

import { Decompress } from "fzstd";
import { detectFormat } from "../detect/detect-format.ts";
import { isZstd } from "../reading/zstd-signature.ts";

/** Size limit after decompression. Without it, a small gzipped file could use up all memory. */
const MAX_BYTES = 512e6;
/** This much zstd data expands to at most 128 MiB. */
const ZSTD_STEP_BYTES = 4096;
const FORM_START = /^--([\w'()+,./:=?-]{1,70})\r\n/u;

/** Returns the profile in a file, which may be gzipped or be the body of an agent's request. */
export async function unwrap(file: Blob): Promise<Uint8Array> {
  let content = await decompress(file);
  const start = new TextDecoder().decode(await content.slice(0, 80).arrayBuffer());
  const boundary = FORM_START.exec(start)?.[1];
  if (boundary !== undefined) content = await decompress(await profileInForm(content, boundary));
  if (content.size > MAX_BYTES)
    throw new InvalidArgumentError(
      `The profile is larger than ${MAX_BYTES / 1e6} MB. Record for a shorter time.`,
    );
  return new Uint8Array(await content.arrayBuffer());
}

/** Removes zstd and one layer of gzip, if there is any. Like the server, we reject a second one. */
async function decompress(sent: Blob): Promise<Blob> {
  const file = isZstd(new Uint8Array(await sent.slice(0, 4).arrayBuffer())) ? await unzstd(sent) : sent;
  if (!(await isGzip(file))) return file;
  const content = await gunzip(file).catch((error: unknown) => gunzipJoined(file, error));
  if (await isGzip(content))
    throw new InvalidArgumentError("The file is compressed twice. Compress it only once.");
  return content;
}

async function isGzip(file: Blob): Promise<boolean> {
  const start = new Uint8Array(await file.slice(0, 2).arrayBuffer());
  return start[0] === 0x1f && start[1] === 0x8b;
}

/**
 * Decompresses gzip files that were joined, as by `cat`. The server reads those, but
 * `DecompressionStream` fails after the first, and does not tell where that ends.
 */
async function gunzipJoined(file: Blob, error: unknown): Promise<Blob> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  const parts: Blob[] = [];
  let [start, sizeBytes, failureCount] = [0, 0, 0];
  for (let end = 1; end <= bytes.length && sizeBytes <= MAX_BYTES; end++) {
    if (end < bytes.length && !(bytes[end] === 0x1f && bytes[end + 1] === 0x8b && bytes[end + 2] === 8))
      continue;
    const part = await gunzip(file.slice(start, end)).catch(() => undefined);
    // The signature also occurs within compressed data, about once in 16 MB.
    if (part === undefined && (end === bytes.length || ++failureCount > 64)) throw error;
    if (part === undefined) continue;
    parts.push(part);
    sizeBytes += part.size;
    start = end;
  }
  return new Blob(parts);
}

/** Decompresses a file. Stops early once the output exceeds `MAX_BYTES`. */
async function gunzip(file: Blob): Promise<Blob> {
  const reader = file.stream().pipeThrough(new DecompressionStream("gzip")).getReader();
  const parts: Uint8Array<ArrayBuffer>[] = [];
  try {
    for (let sizeBytes = 0; sizeBytes <= MAX_BYTES;) {
      const { value } = await reader.read();
      if (!value) break;
      parts.push(value);
      sizeBytes += value.length;
    }
  } catch (cause) {
    throw new InvalidArgumentError("The gzip data is corrupt or incomplete.", { cause });
  }
  return new Blob(parts);
}

/** Browsers cannot decompress zstd by themselves. Stops early once the output exceeds `MAX_BYTES`. */
async function unzstd(file: Blob): Promise<Blob> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  const parts: Uint8Array<ArrayBuffer>[] = [];
  let sizeBytes = 0;
  const stream = new Decompress((part) => {
    parts.push(new Uint8Array(part));
    sizeBytes += part.length;
  });
  try {
    for (let at = 0; at < bytes.length; at += ZSTD_STEP_BYTES) {
      stream.push(bytes.subarray(at, at + ZSTD_STEP_BYTES), at + ZSTD_STEP_BYTES >= bytes.length);
      if (sizeBytes > MAX_BYTES) break;
    }
  } catch (cause) {
    throw new InvalidArgumentError("The zstd data is corrupt or incomplete.", { cause });
  }
  return new Blob(parts);
}

async function profileInForm(body: Blob, boundary: string): Promise<Blob> {
  const headers = { "Content-Type": `multipart/form-data; boundary="${boundary}"` };
  const form = await new Response(body, { headers }).formData().catch((cause: unknown) => {
    throw new InvalidArgumentError("The saved form is corrupt or incomplete.", { cause });
  });
  const part = form.get("profile") ?? form.get("jfr");
  if (part === null) throw new InvalidArgumentError('The form has no part named "profile" or "jfr".');
  return new Blob([part]);
}

// This file also runs in the browser. We decode a Push request by hand, because the generated
// protobuf code and its runtime would enlarge the browser's script by about a third.

/** The field numbers on the way to the profiles, as in `proto/push/v1/push.proto`. */
const SERIES = 1;
const SAMPLES = 2;
const RAW_PROFILE = 1;

/** Returns the profiles in the body of a Push request, or none if the bytes are something else. */
export function pushedProfiles(body: Uint8Array): Uint8Array[] {
  if (detectFormat(body) !== undefined) return [];
  try {
    return fieldsOf(body, SERIES)
      .flatMap((series) => fieldsOf(series, SAMPLES))
      .flatMap((sample) => fieldsOf(sample, RAW_PROFILE));
  } catch {
    return [];
  }
}

function fieldsOf(message: Uint8Array, field: number): Uint8Array[] {
  const reader = new WireReader(message);
  const values = [];
  while (reader.position < message.length) {
    const tag = reader.uint32();
    if (tag === bytesTag(field)) {
      const end = reader.nestedEnd(message.length);
      values.push(message.subarray(reader.position, end));
      reader.position = end;
    } else {
      reader.skip(tag, message.length);
    }
  }
  reader.closeAt(message.length);
  return values;
}
