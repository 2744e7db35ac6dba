import { expect, it } from "@jest/globals";

import { releaseBytes } from "./release-bytes.ts";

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
