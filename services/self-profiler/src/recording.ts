export type HeapKind = "heap" | "allocs";
/** The kinds of profiles, named as in Go's `net/http/pprof`. */
export type ProfileName = "profile" | HeapKind;

/** The profile of one thread, in V8's JSON format. */
export interface ThreadProfile {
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
