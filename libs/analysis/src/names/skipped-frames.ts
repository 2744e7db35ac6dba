import { isTrampoline } from "@hearth/symbols";

/**
 * Matches the functions that a profiler puts on the program's own stacks to observe it. The cost
 * that is measured there is the program's wait or allocation. A profiler's own threads don't
 * match, so its overhead stays visible.
 */
const PROFILER_HOOKS = [
  // async-profiler and Datadog's fork of it intercept locks, allocations and threads.
  /^(?:lib[\w.-]{1,60}\.so[.!` ])?(?:(?:Native)?LockTracer|(?:Malloc|Alloc)Tracer|ObjectSampler)::/u,
  /^lib(?:async|java)Profiler[\w.-]{0,60}\.so[.!` ]\w{1,40}_hook$/u,
  // Go's runtime records waits and allocations.
  /^runtime\.(?:(?:save)?blockevent|mutexevent|profilealloc|mProf_Malloc)$/u,
  // The SDKs run a callback with labels.
  /^runtime\/pprof\.Do$|^github\.com\/grafana\/pyroscope-go\.TagWrapper$|^io.pyroscope.labels.[\w./]{0,20}\$LabelsWrapper\.run$/u,
  /^(?:node_modules\/@pyroscope|gems\/pyroscope|(?:site|dist)-packages\/pyroscope)\/[^:]{1,200}:(?:wrapWithLabels|tag_wrapper)$/u,
];
const PROFILER_HOOK = new RegExp(PROFILER_HOOKS.map(({ source }) => source).join("|"), "u");

/**
 * Tells whether analyses leave out the function of this identity, and count its cost toward its
 * caller. Nobody can change a generated frame that only passes a call on, or a profiler's hook.
 */
export function isSkippedFrame(identity: string): boolean {
  return isTrampoline(identity) || PROFILER_HOOK.test(identity);
}
