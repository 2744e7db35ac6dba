import { scheduler } from "node:timers/promises";

/**
 * The maximum number of bytes to copy in one iteration of the event loop, across all callers.
 * Copying into freshly allocated memory takes up to 1 ms per megabyte.
 */
const BYTES_PER_ITERATION = 4 * 2 ** 20;

/** The number of bytes copied in the current iteration of the event loop. */
let copiedBytes = 0;
let nextIteration: Promise<void> | undefined;

/**
 * Concatenates `parts` into a new buffer, yielding to the event loop during large copies. The limit
 * of `BYTES_PER_ITERATION` is shared by all callers, so the event loop stays responsive even when
 * many copies run at once.
 *
 * @param sizeBytes - the total size of the parts.
 */
export async function joinBytes(
  parts: readonly Uint8Array[],
  sizeBytes: number,
): Promise<Uint8Array<ArrayBuffer>> {
  const whole = Buffer.allocUnsafeSlow(sizeBytes);
  let end = 0;
  for (const part of parts) {
    for (let start = 0; start < part.length; start += BYTES_PER_ITERATION) {
      const piece = part.subarray(start, start + BYTES_PER_ITERATION);
      while (copiedBytes > 0 && copiedBytes + piece.length > BYTES_PER_ITERATION)
        await startOfNextIteration();
      copiedBytes += piece.length;
      whole.set(piece, end);
      end += piece.length;
    }
  }
  return whole;
}

/** Passes chunks on, and throws the error from `tooLarge` once they exceed `maxBytes` in total. */
export async function* limitBytes(
  chunks: AsyncIterable<Uint8Array>,
  maxBytes: number,
  tooLarge: () => Error,
): AsyncGenerator<Uint8Array> {
  let sizeBytes = 0;
  for await (const chunk of chunks) {
    sizeBytes += chunk.length;
    if (sizeBytes > maxBytes) throw tooLarge();
    yield chunk;
  }
}

/**
 * Waits for the next iteration of the event loop, then resets the count of copied bytes. We use
 * `scheduler.yield` to make sure that pending I/O is handled before we resume. A timer would not
 * guarantee that, because Node runs overdue timers before I/O.
 */
function startOfNextIteration(): Promise<void> {
  nextIteration ??= scheduler.yield().then(() => {
    copiedBytes = 0;
    nextIteration = undefined;
  });
  return nextIteration;
}
