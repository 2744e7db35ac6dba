/** Returns the size of the live heap and buffers. Node must run with `--expose-gc`. */
export function usedBytes(): number {
  // Run the garbage collector twice. The first run frees buffers in the background, and the second
  // run waits for that to finish.
  globalThis.gc!();
  globalThis.gc!();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}
