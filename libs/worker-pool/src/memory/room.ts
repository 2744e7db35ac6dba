/**
 * Ending a thread does not interrupt native code, so the guard cannot stop a decompression that has
 * begun. The thread therefore checks beforehand whether the result would fit.
 */
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";
import { MemoryLimitError } from "@hearth/errors";
import { FINAL_SHARE } from "./memory-guard.ts";
import { processMemory } from "./process-memory.ts";

const KEY = "hearth.memory-limit";
/** Less than this fits into what the guard keeps free, and ordinary pushes must not be refused. */
const LARGE_BYTES = 8 * 2 ** 20;

/** Sets the limit for {@link expectRoomFor}, here and in the threads that start from now on. */
export function shareMemoryLimit(limitBytes: number): void {
  setEnvironmentData(KEY, limitBytes);
}

/**
 * Call this before native code fills `sizeBytes` of new memory in one go.
 *
 * @throws {MemoryLimitError} if that would make the guard end threads in any case.
 */
export function expectRoomFor(sizeBytes: number, memory = processMemory): void {
  if (sizeBytes < LARGE_BYTES) return;
  const limitBytes = Number(getEnvironmentData(KEY) ?? Infinity);
  const usedBytes = memory.usedBytes();
  if (usedBytes + sizeBytes >= limitBytes * FINAL_SHARE)
    throw new MemoryLimitError({ usedBytes, limitBytes });
}
