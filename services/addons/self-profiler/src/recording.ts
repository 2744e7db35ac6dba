import type { Clock } from "@hearth/runtime";

export type HeapKind = "heap" | "allocs";
/** The kinds of profiles, named as in Go's `net/http/pprof`. */
export type ProfileName = "profile" | HeapKind;

/** The profile of one thread, in V8's JSON format. */
export interface ThreadProfile {
  /** `main`, or the kind of work that a worker thread does. It becomes the label `thread`. */
  readonly role: string;
  readonly json: string;
}

export interface ThreadCpuProfile extends ThreadProfile {
  /** The CPU time that the operating system has charged to the thread. */
  readonly cpuMicros: number;
}

interface Period {
  readonly startUnixMs: number;
  readonly durationMs: number;
}

export interface CpuRecording extends Period {
  readonly name: "profile";
  readonly threads: readonly ThreadCpuProfile[];
  /** The CPU time of the whole process, including the threads that have no profile. */
  readonly cpuMicros: number;
  readonly intervalMicros: number;
}

export interface HeapRecording extends Period {
  readonly name: HeapKind;
  readonly threads: readonly ThreadProfile[];
}

/** The profiles of all threads for one period. */
export type Recording = CpuRecording | HeapRecording;

export const MAIN_THREAD = "main";

/** A thread responds only while it runs JavaScript or waits, so native code can delay it. */
const RESPONSE_TIMEOUT_MS = 5_000;

/**
 * Collects the responses of threads. A thread that has ended either fails or never responds. It is
 * left out, like a thread that takes too long.
 */
export async function collectThreadResponses<T>(
  responses: readonly Promise<T | undefined>[],
  clock: Clock,
): Promise<T[]> {
  const done = new AbortController();
  const timeUp = clock.sleep(RESPONSE_TIMEOUT_MS, done.signal).then(() => undefined);
  const results = await Promise.all(
    responses.map((response) => Promise.race([response, timeUp]).catch(() => undefined)),
  );
  timeUp.catch(() => undefined);
  done.abort();
  return results.filter((result) => result !== undefined);
}
