import type { JobEntry } from "./job-schema.ts";

export interface ProfileKind {
  /** The label `__name__`. */
  readonly name: string;
  readonly path: string;
  readonly isEnabled: boolean;
  /** Whether the program records for as long as the parameter `seconds` says. */
  readonly isRecording: boolean;
}

const BUILT_IN: Readonly<Record<string, Omit<ProfileKind, "name">>> = {
  process_cpu: { path: "/debug/pprof/profile", isEnabled: true, isRecording: true },
  memory: { path: "/debug/pprof/allocs", isEnabled: true, isRecording: false },
  block: { path: "/debug/pprof/block", isEnabled: true, isRecording: false },
  mutex: { path: "/debug/pprof/mutex", isEnabled: true, isRecording: false },
  goroutine: { path: "/debug/pprof/goroutine", isEnabled: true, isRecording: false },
  fgprof: { path: "/debug/fgprof", isEnabled: false, isRecording: true },
  godeltaprof_memory: { path: "/debug/pprof/delta_heap", isEnabled: false, isRecording: false },
  godeltaprof_block: { path: "/debug/pprof/delta_block", isEnabled: false, isRecording: false },
  godeltaprof_mutex: { path: "/debug/pprof/delta_mutex", isEnabled: false, isRecording: false },
};

/** Lists the built-in profiles and the job's own. An own profile without a path gets "". */
export function profileKindsOf({ pprof_config }: JobEntry["profiling_config"]): ProfileKind[] {
  const given = new Map(Object.entries(pprof_config));
  const builtIn = new Map(Object.entries(BUILT_IN));
  return Array.from(new Set([...builtIn.keys(), ...given.keys()]), (name) => {
    // godeltaprof reports the same allocations and waits under the same name, so it replaces Go's.
    const successor = given.get(`godeltaprof_${name}`);
    const isReplaced = successor !== undefined && successor.enabled !== false;
    const own = given.get(name);
    const usual = builtIn.get(name);
    return {
      name,
      path: own?.path ?? usual?.path ?? "",
      isEnabled: own?.enabled ?? (!isReplaced && (own !== undefined || usual?.isEnabled === true)),
      isRecording: own?.delta ?? usual?.isRecording ?? false,
    };
  });
}
