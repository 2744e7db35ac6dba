import { expect, it } from "@jest/globals";

import { isWaiting, kindOf } from "./checked-types.ts";

it.each([
  ["memory:inuse_bytes:bytes::", "the live heap", false],
  ["memory:live_bytes:bytes:objects:count", undefined, false],
  ["process_cpu:lock_time:nanoseconds:cpu:nanoseconds", "lock waits", true],
  ["wall:cpu:nanoseconds:wall:nanoseconds", "CPU time", false],
  ["wall:samples:count:wall:nanoseconds", undefined, true],
  ["offcpu:offcpu:nanoseconds::", "time off the CPU", true],
])("examines %s as %s", (id, noun, waits) => {
  expect([kindOf(id)?.noun, isWaiting(id)]).toEqual([noun, waits]);
});
