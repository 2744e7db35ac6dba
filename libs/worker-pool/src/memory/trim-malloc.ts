/*
 * glibc keeps the pages between its allocations resident, however little of them is in use. After a
 * burst of pushes or a large query, that is a fifth of the process. Only `malloc_trim` returns those
 * pages to the system, and Node has no binding for it.
 */
import { promisify } from "node:util";

import type { Clock } from "@hearth/runtime";

/** A page that is returned costs a fault when it is used again, so we hurry only near the limit. */
export const TRIM_INTERVAL_MS = { usual: 5_000, overHalfOfLimit: 500 };
/** A process that has grown by less has too little to gain to pay for loading the binding. */
export const MIN_GROWTH_BYTES = 48 * 2 ** 20;

/** Returns the allocator's free pages to the system. */
export type Trim = () => Promise<unknown>;

export interface TrimDeps {
  readonly clock: Pick<Clock, "sleep">;
  readonly usedBytes: () => number;
  readonly loadTrim: () => Promise<Trim | undefined>;
}

/** Trims regularly once the process has grown. It returns early if there is no way to trim. */
export async function trimUntil(limitBytes: number, deps: TrimDeps, stop: AbortSignal): Promise<void> {
  const { clock, usedBytes } = deps;
  const pause = (): Promise<void> =>
    clock.sleep(TRIM_INTERVAL_MS[usedBytes() > limitBytes / 2 ? "overHalfOfLimit" : "usual"], stop);
  const startBytes = usedBytes();
  do await pause();
  while (usedBytes() < startBytes + MIN_GROWTH_BYTES);
  const trim = await deps.loadTrim();
  if (!trim) return;
  for (;;) {
    await trim();
    await pause();
  }
}

/** Binds `malloc_trim`, which then runs off the main thread. Returns undefined without glibc. */
export async function loadTrim(): Promise<Trim | undefined> {
  if (process.platform !== "linux") return undefined;
  try {
    const { default: koffi } = await import("koffi");
    const trim = promisify(koffi.load("libc.so.6").func("int malloc_trim(size_t pad)").async);
    return () => trim(0);
  } catch {
    // Other C libraries, such as musl, lack the function, and return free pages by themselves.
    return undefined;
  }
}
