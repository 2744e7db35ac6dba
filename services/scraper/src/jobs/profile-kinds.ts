import type { JobEntry } from "./job-schema.ts";

export interface ProfileKind {
  /** The label `__name__`. */
  readonly name: string;
  readonly path: string;
  readonly isEnabled: boolean;
  /** Whether the profile takes the parameter `seconds`. If this is undefined, its URL decides. */
  readonly isRecording: boolean | undefined;
}

/**
 * A recording covers as many seconds as we ask for. The other responses have the current values of
 * gauges, and allocations and waits either as totals since the program started, or as deltas since
 * the previous request.
 */
export type ValueKind = "recording" | "totals" | "deltas";

/** With `seconds`, Go's endpoints for these gauges would report only by how much they changed. */
const GAUGE_NAMES = new Set(["memory", "heap", "allocs", "goroutine", "goroutineleak", "threadcreate"]);
/** godeltaprof's endpoints subtract the previous request themselves. */
const DELTA_NAMES = new Set(["delta_heap", "delta_block", "delta_mutex"]);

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

/** Lists the built-in profiles and the job's own. A custom profile without a path gets "". */
export function profileKindsOf({ pprof_config }: JobEntry["profiling_config"]): ProfileKind[] {
  const given = new Map(Object.entries(pprof_config));
  const builtIn = new Map(Object.entries(BUILT_IN));
  return Array.from(new Set([...builtIn.keys(), ...given.keys()]), (name) => {
    // godeltaprof reports the same allocations and waits under the same name, so it replaces Go's.
    const replacement = given.get(`godeltaprof_${name}`);
    const isReplaced = replacement !== undefined && replacement.enabled !== false;
    const own = given.get(name);
    const usual = builtIn.get(name);
    return {
      name,
      path: own?.path ?? usual?.path ?? "",
      isEnabled: own?.enabled ?? (!isReplaced && (own !== undefined || usual?.isEnabled === true)),
      isRecording: own?.delta ?? usual?.isRecording,
    };
  });
}

/** Tells how a profile's endpoint responds. Its path counts too, since a target can replace it. */
export function valueKindOf({ name, isRecording }: ProfileKind, url: URL): ValueKind {
  const endpoint = url.pathname.split("/").at(-1)!;
  if (name.startsWith("godeltaprof_") || DELTA_NAMES.has(endpoint)) return "deltas";
  if (GAUGE_NAMES.has(name) || GAUGE_NAMES.has(endpoint)) return "totals";
  return (isRecording ?? url.searchParams.has("seconds")) ? "recording" : "totals";
}
