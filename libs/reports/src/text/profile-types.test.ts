import { expect, it } from "@jest/globals";

import { profileType } from "./profile-types.ts";

it.each([
  { id: "memory:inuse_space:bytes:space:bytes", name: "Live heap", isGauge: true },
  { id: "memory:live_bytes:bytes:objects:count", name: "Live heap", isGauge: true },
  { id: "memory:live:count:objects:count", name: "Live objects", isGauge: true },
  { id: "memory:alloc_in_new_tlab_bytes:bytes:space:bytes", name: "Allocated bytes", isGauge: false },
])("$id is called $name, and is a snapshot: $isGauge", ({ id, name, isGauge }) => {
  expect(profileType(id)).toMatchObject({ name, isGauge });
});
