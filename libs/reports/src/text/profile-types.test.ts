import { expect, it } from "@jest/globals";

import { disjointTypeIds, profileType, typeOfLevels } from "./profile-types.ts";

it.each([
  { id: "memory:inuse_space:bytes:space:bytes", name: "Live heap", isGauge: true },
  { id: "memory:live_bytes:bytes:objects:count", name: "Live heap", isGauge: true },
  { id: "memory:live:count:objects:count", name: "Live objects", isGauge: true },
  { id: "memory:alloc_in_new_tlab_bytes:bytes:space:bytes", name: "Allocated bytes", isGauge: false },
])("$id is called $name, and is a snapshot: $isGauge", ({ id, name, isGauge }) => {
  expect(profileType(id)).toMatchObject({ name, isGauge });
});

const COMMON = "memory:inuse_space:bytes:space:bytes";
const NODE = "memory:inuse_space:bytes:inuse_space:bytes";
const JAVA = "memory:live_bytes:bytes:objects:count";

it.each([
  { ids: [NODE, COMMON, JAVA], want: [COMMON, JAVA] },
  { ids: [NODE, JAVA], want: [NODE, JAVA] },
])("no profile belongs to two of the disjoint types of $ids", ({ ids, want }) => {
  expect(disjointTypeIds(ids)).toEqual(want);
});

it.each([
  ["memory:alloc_objects:count:space:bytes", 1.55e6, "1.55 M objects", "1.55 M objects/s"],
  ["memory:alloc_in_new_tlab_objects:count::", 12, "12 samples", "12 samples/s"],
  ["memory:heap_live_samples:count::", 12, "12 objects", "12 objects"],
  ["goroutine:goroutine:count::", 120, "120 goroutines", "120 goroutines"],
  ["goroutine:goroutine:count::", 1, "1 goroutine", "1 goroutine"],
  ["threadcreate:threadcreate:count::", 7, "7 threads", "7 threads"],
  ["mutex:lock_count:count::", 3, "3 contentions", "3 contentions/s"],
  ["perf_cache_misses:cache-misses:count::", 1, "1 miss", "1 miss/s"],
  ["perf:cpu:cycles::", 2000, "2.00 k cycles", "2.00 k cycles/s"],
  ["shop:status:count::", 2, "2 events", "2 events/s"],
  ["shop:`a`s:<b>s::", 2, "2 events", "2 events/s"],
  ["process_cpu:cpu:nanoseconds::", 2e9, "2.00 s", "2.00 cores"],
  ["wall:wall:microseconds::", 2e6, "2.00 s", "2.00 threads"],
  ["memory:alloc_space:bytes::", 2e6, "2.00 MB", "2.00 MB/s"],
])("in %s, %d is a total of %s, and a level of %s", (id, value, total, level) => {
  const type = profileType(id);
  const ofSpan = typeOfLevels(type, { levelsAreTotals: true });
  const texts = [type.formatTotal(value), ofSpan.formatLevel(value), type.formatLevel(value)];
  expect(texts.map((text) => text.replace("\u2009", " "))).toEqual([total, total, level]);
});
