import { expect, it } from "@jest/globals";

import { releaseBytes, releaseTransferred } from "./release-bytes.ts";

it.each([
  { name: "frees a buffer that the array nearly fills", sizeBytes: 200_000, offset: 30, want: 0 },
  { name: "keeps a buffer that is mostly other data", sizeBytes: 200_000, offset: 120_000, want: 200_000 },
  { name: "keeps a buffer that Node may share", sizeBytes: 65_536, offset: 0, want: 65_536 },
])("$name, even if called twice", ({ sizeBytes, offset, want }) => {
  const bytes = new Uint8Array(sizeBytes).subarray(offset);
  releaseBytes(bytes);
  releaseBytes(bytes);
  expect(bytes.buffer.byteLength).toBe(want);
});

it("frees transferred buffers of any size, also if several arrays share one", () => {
  const shared = new Uint8Array(16);
  const arrays = [new Uint8Array(1), shared.subarray(0, 8), shared.subarray(8)];
  releaseTransferred(arrays);
  expect(arrays.map(({ length }) => length)).toEqual([0, 0, 0]);
});
