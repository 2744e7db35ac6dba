/*
 * The table of the profile types whose meaning we know. Ingest, charts, recording rules and
 * analyses all ask it, so that they agree. It imports nothing, because the browser loads it too.
 */

export interface KnownType {
  /**
   * The spellings that profilers use, separated by spaces. Each is a sample type, or
   * `name:sample_type` if the sample type alone says too little.
   */
  readonly spellings: string;
  /**
   * - `rate`: the value builds up during the profile's duration, so profiles can be added.
   * - `gauge`: each profile is a snapshot, so profiles are not summed over time. Queries take their
   *   time-weighted mean, and either sum or average that over instances. See
   *   docs/concepts/charts.md#gauges.
   * - `total`: it is stored as a rate, but Go's runtime reports the total since its start.
   */
  readonly metricType: "rate" | "gauge" | "total";
  /** The usual unit. A profile may state another one, such as microseconds. */
  readonly unit: "nanoseconds" | "bytes" | "count";
  /**
   * Says how samples become an estimate of the whole.
   * - `period`: if a format has only counts, we multiply them by the sampling period.
   * - `interval`: we scale each sampled object to the bytes between two samples.
   * - `none`: nobody scales them, so the values describe only the samples.
   * - `sender`: we store the values as they come, so any scaling is up to the profiler.
   */
  readonly scaling: "period" | "interval" | "none" | "sender";
  /** The `__name__` that a profile gets if its format has none. */
  readonly profileName: string | undefined;
  /** Types with the same title can stand in for each other. Untitled types show their ID. */
  readonly title: string | undefined;
}

/** The rows with a title are listed in the order in which the UI's menus show them. */
export const KNOWN_TYPES = {
  cpu: row("cpu cpu_time", "rate nanoseconds period", "process_cpu", "CPU"),
  wall: row("wall wall_time fgprof:time", "rate nanoseconds period", "wall", "Wall time"),
  goAlloc: row("alloc_space", "total bytes sender", "memory", "Allocated bytes"),
  alloc: row(
    "alloc_size alloc_bytes alloc_in_new_tlab_bytes",
    "rate bytes sender",
    "memory",
    "Allocated bytes",
  ),
  goAllocObjects: row("alloc_objects", "total count sender", "memory", "Allocated objects"),
  allocObjects: row(
    "alloc_samples alloc_in_new_tlab_objects",
    "rate count none",
    "memory",
    "Allocation samples",
  ),
  heap: row(
    "inuse_space inuse_bytes space heap_space heap_live_size",
    "gauge bytes sender",
    "memory",
    "Live heap",
  ),
  javaHeap: row("live_bytes", "gauge bytes interval", "memory", "Live heap"),
  javaHeapObjects: row("live", "gauge count interval", "memory", "Live objects"),
  heapObjects: row("inuse_objects objects heap_live_samples", "gauge count sender", "memory", "Live objects"),
  goroutines: row("goroutine goroutines", "gauge count sender", "goroutine", "Goroutines"),
  goroutineLeaks: row("goroutineleak", "gauge count sender", "goroutine_leak", "Leaked goroutines"),
  mutex: row("mutex:delay", "total nanoseconds sender", "mutex", "Lock wait time"),
  dotnetMutex: row("lock_time", "rate nanoseconds sender", "mutex", "Lock wait time"),
  mutexCount: row("mutex:contentions", "total count sender", "mutex", "Lock contentions"),
  dotnetMutexCount: row("lock_count", "rate count sender", "mutex", "Lock contentions"),
  block: row("block:delay", "total nanoseconds sender", "block", "Blocked time"),
  blockCount: row("block:contentions", "total count sender", "block", "Blocking events"),
  cpuSamples: row("process_cpu:samples cpu_samples", "rate count sender", "process_cpu", "CPU samples"),

  // One service can have these beside the types above, so they must not share a title.
  sampledAlloc: row("alloc_sample_bytes", "rate bytes sender", "memory"),
  sampledAllocObjects: row("alloc_sample_objects", "rate count sender", "memory"),
  otherAlloc: row("alloc_outside_tlab_bytes malloc_bytes datadog_alloc_bytes", "rate bytes sender", "memory"),
  otherAllocObjects: row(
    "alloc_outside_tlab_objects malloc_objects datadog_alloc_objects",
    "rate count sender",
    "memory",
  ),
  oldHeap: row("old_bytes", "gauge bytes none"),
  oldHeapObjects: row("old_objects", "gauge count none"),
  otherHeap: row("datadog_live_bytes inuse_*", "gauge bytes sender"),
  otherGauge: row("datadog_live_objects threadcreate", "gauge count sender"),

  offCpu: row("off_cpu offcpu", "rate nanoseconds sender", "off_cpu"),
  delay: row("delay", "total nanoseconds sender"),
  contentions: row("contentions", "total count sender"),
  time: row("wall:native duration", "rate nanoseconds sender"),
  events: row("samples datadog_samples events exception exceptions exceptions:errors", "rate count sender"),
  traffic: row("file_read:size file_write:size socket_read:size socket_write:size", "rate bytes sender"),
} satisfies Record<string, KnownType>;

const BY_SPELLING: ReadonlyMap<string, KnownType> = new Map(
  Object.values(KNOWN_TYPES).flatMap((type) => type.spellings.split(" ").map((each) => [each, type])),
);

/** A query asks about the same few IDs for every dataset. Clients choose them, so we keep few. */
const recentTypes = new Map<string, KnownType | undefined>();
const MAX_RECENT_TYPES = 256;

/** Looks up a profile type by its ID, `name:sample_type:sample_unit:period_type:period_unit`. */
export function knownType(profileTypeId: string): KnownType | undefined {
  if (!recentTypes.has(profileTypeId)) {
    if (recentTypes.size === MAX_RECENT_TYPES) recentTypes.clear();
    recentTypes.set(profileTypeId, typeOfId(profileTypeId));
  }
  return recentTypes.get(profileTypeId);
}

function typeOfId(profileTypeId: string): KnownType | undefined {
  const [name, sampleType = "", unit] = profileTypeId.split(":", 3);
  const type = BY_SPELLING.get(`${name}:${sampleType}`) ?? knownSampleType(sampleType);
  // Bytes under a type with another usual unit have no known meaning. For example, `samples:bytes`
  // may be allocated or live memory.
  return unit === "bytes" && type?.unit !== unit ? undefined : type;
}

/**
 * Normalizes the name of a sample type for storage by replacing hyphens with underscores. For
 * example, `cpu-time` becomes `cpu_time`, which is how most agents spell it.
 */
export function storedTypeName(type: string): string {
  return type.replaceAll("-", "_");
}

/** Looks up the sample type of a profile that has no name yet. Hyphens count as underscores. */
export function knownSampleType(sampleType: string): KnownType | undefined {
  const spelling = storedTypeName(sampleType);
  return BY_SPELLING.get(spelling) ?? (spelling.startsWith("inuse_") ? KNOWN_TYPES.otherHeap : undefined);
}

/** Tells whether a type is a gauge, such as the live heap. Its snapshots are averaged over time. */
export function isGauge(profileTypeId: string): boolean {
  return knownType(profileTypeId)?.metricType === "gauge";
}

/** Tells whether a type is a heap of which the profiler reports only a part, as Java's do. */
export function isPartialHeap(profileTypeId: string): boolean {
  return isGauge(profileTypeId) && knownType(profileTypeId)?.scaling !== "sender";
}

/**
 * Says what the values of a type count, such as "objects", if they are neither time nor bytes.
 * Senders choose IDs, so the result is always one plain word.
 */
export function countNoun(profileTypeId: string): string {
  const [, sampleType = "", unit = ""] = profileTypeId.split(":", 3);
  if (sampleType === "threadcreate") return "threads";
  const words = [unit, knownType(profileTypeId)?.title ?? sampleType].map((text) =>
    text.toLowerCase().split(/[ _-]/u).at(-1)!,
  );
  // Only a plural will do, which words such as "status" and "rss" are not.
  return words.find((word) => /^[a-z]{1,18}[a-rtv-z]s$/u.test(word)) ?? "events";
}

/** Matches the IDs of CPU time. Node.js has a period type of its own, and Datadog a sample type. */
export const CPU_TIME_PATTERN = "process_cpu:cpu(?:_time)?:nanoseconds:.*";

/** The IDs of Go's live heap, which are the only ones that Grafana knows to be a heap. */
export const COMMON_HEAP_IDS: ReadonlyMap<KnownType | undefined, string> = new Map([
  [KNOWN_TYPES.heap, "memory:inuse_space:bytes:space:bytes"],
  [KNOWN_TYPES.heapObjects, "memory:inuse_objects:count:space:bytes"],
]);

/**
 * Returns the ID under which a live heap is offered besides its own, together with all other live
 * heaps. Grafana would take bytes under any other ID for a rate, and divide them by the step.
 *
 * @returns undefined if the type is no complete live heap, or already has that ID.
 */
export function commonHeapId(profileTypeId: string): string | undefined {
  const type = knownType(profileTypeId);
  const id = COMMON_HEAP_IDS.get(type);
  return id && id !== profileTypeId && type!.unit === profileTypeId.split(":", 3)[2] ? id : undefined;
}

/** Returns the {@link commonHeapId} of a type that has one, and otherwise the type's own ID. */
export function commonTypeId(profileTypeId: string): string {
  return commonHeapId(profileTypeId) ?? profileTypeId;
}

/**
 * Returns the profile name that goes with a type's values. The ID may start with another one: for
 * example, the .NET SDK sends its locks and allocations as `process_cpu`.
 */
export function usualName(profileTypeId: string): string {
  return knownType(profileTypeId)?.profileName ?? profileTypeId.split(":", 1)[0]!;
}

/** Returns a type together with those that can stand in for it. */
export function withEquivalents(type: KnownType): KnownType[] {
  return type.title ? Object.values(KNOWN_TYPES).filter(({ title }) => title === type.title) : [type];
}

/** Returns a regular expression for the whole IDs of these types in their usual unit. */
export function idPattern(types: readonly KnownType[]): string {
  const starts = types.flatMap(({ spellings, unit }) =>
    spellings.split(" ").map((each) => `${each.includes(":") ? "" : "[^:]*:"}${each}:${unit}`),
  );
  return `(?:${starts.join("|")}):.*`;
}

type Traits = [KnownType["metricType"], KnownType["unit"], KnownType["scaling"]];

function row(
  spellings: string,
  traits: `${Traits[0]} ${Traits[1]} ${Traits[2]}`,
  profileName?: string,
  title?: string,
): KnownType {
  const [metricType, unit, scaling] = traits.split(" ") as Traits;
  return { spellings, metricType, unit, scaling, profileName, title };
}
