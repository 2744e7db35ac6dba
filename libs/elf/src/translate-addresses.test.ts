import { expect, it } from "@jest/globals";

import { translationOf } from "./translate-addresses.ts";

const TWINS = [0x1000, 0x8000].map((address) => ({ address, sizeBytes: 0x1800, offset: 0, fileBytes: 0 }));
const KERNEL = [{ address: 0x8100_0000, sizeBytes: 0x180_0000, offset: 0x20_0000, fileBytes: 0x180_0000 }];

it.each([
  {
    name: "cannot tell two segments of one size apart in a debug file",
    segments: TWINS,
    mapped: { start: 0x7000_8000, limit: 0x7000_a000, offset: 0x8000 },
    want: undefined,
  },
  {
    name: "tells them apart by their own addresses",
    segments: TWINS,
    mapped: { start: 0x8000, limit: 0xa000, offset: 0x8000 },
    want: 0x8100,
  },
  {
    name: "does not take data for code of the same size",
    segments: [{ address: 0x1000, sizeBytes: 0x1800, offset: 0x1000, fileBytes: 0x1800 }],
    mapped: { start: 0x7000_8000, limit: 0x7000_a000, offset: 0x8000 },
    want: undefined,
  },
  {
    name: "keeps the addresses of a kernel that has not moved",
    segments: KERNEL,
    mapped: { start: 0x8100_0000, limit: 0x8200_0000, offset: 0 },
    want: 0x8100_0100,
  },
  {
    name: "does not keep those of a kernel that has moved",
    segments: KERNEL,
    mapped: { start: 0x8120_0000, limit: 0x8220_0000, offset: 0 },
    want: undefined,
  },
])("$name", ({ mapped, segments, want }) => {
  const address = mapped.start + 0x100;
  expect(translationOf(mapped, segments, [address])(address)).toBe(want);
});
