import { createReadStream } from "node:fs";
import { readFile } from "node:fs/promises";
import { scheduler } from "node:timers/promises";

const SLICE_BYTES = 1 << 20;

/** A local file of `length` bytes. A store reads it in slices, so it may be larger than memory. */
export interface FileContent {
  readonly path: string;
  readonly length: number;
}

/** What an object is written from. */
export type ObjectContent = Uint8Array | FileContent;

/** Splits content into slices, yielding to the event loop between slices. */
export async function* slicesOf(content: ObjectContent): AsyncGenerator<Buffer> {
  if ("path" in content) {
    yield* createReadStream(content.path, { highWaterMark: SLICE_BYTES });
    return;
  }
  const whole = Buffer.from(content.buffer, content.byteOffset, content.length);
  for (let start = 0; start < whole.length; start += SLICE_BYTES) {
    if (start > 0) await scheduler.yield();
    yield whole.subarray(start, start + SLICE_BYTES);
  }
}

export async function bytesOf(content: ObjectContent): Promise<Uint8Array> {
  return "path" in content ? readFile(content.path) : content;
}
