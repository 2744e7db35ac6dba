import { expect, it } from "@jest/globals";

import { disjointTypeIds, profileType } from "./profile-types.ts";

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
