import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { deserialize, serialize } from "node:v8";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";

import type { Upload } from "../releases/recording.ts";
import { uncompressed } from "../releases/upload-clips.ts";

/** A reading measures an instance without a profiler. */
export interface Reading {
  readonly pod: string;
  /** The time since the start of the recording. */
  readonly atMs: number;
  /** The CPU time of the process so far, from the kernel. */
  readonly cpuMs: number;
  /** How long the client that provokes the incident has waited for responses so far. */
  readonly waitedMs: number;
  /** The heap after a garbage collection, from the runtime. It is 0 except in a leak. */
  readonly heapBytes: number;
}

export interface Recording<Item = Upload> {
  readonly startMs: number;
  readonly uploads: readonly Item[];
  readonly readings: readonly Reading[];
}

type StoredUpload = Omit<Upload, "bodyBase64"> & { readonly body: Uint8Array };

/** Uploads repeat the same names, so they are far smaller if they are compressed together. */
export async function writeRecording(service: string, recording: Recording): Promise<void> {
  const uploads = await Promise.all(recording.uploads.map(withoutGzip));
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };
  writeFileSync(pathOf(service), brotliCompressSync(serialize({ ...recording, uploads }), { params }));
}

export function readRecording(service: string): Recording {
  const stored = deserialize(brotliDecompressSync(readFileSync(pathOf(service)))) as Recording<StoredUpload>;
  const uploads = stored.uploads.map(({ body, ...rest }) => ({
    ...rest,
    bodyBase64: Buffer.from(body).toString("base64"),
  }));
  return { ...stored, uploads };
}

function pathOf(service: string): string {
  return join(import.meta.dirname, "recordings", `${service}.br`);
}

async function withoutGzip({ bodyBase64, ...upload }: Upload): Promise<StoredUpload> {
  const body = uncompressed(Buffer.from(bodyBase64, "base64"));
  const { "content-encoding": _, ...headers } = upload.headers;
  if (!headers["content-type"]?.startsWith("multipart/")) return { ...upload, headers, body };
  const form = new FormData();
  for (const [name, part] of await new Response(body, { headers }).formData())
    form.set(name, new File([uncompressed(await (part as File).bytes())], name));
  const encoded = new Response(form);
  return {
    ...upload,
    headers: { ...headers, ...Object.fromEntries(encoded.headers) },
    body: await encoded.bytes(),
  };
}
