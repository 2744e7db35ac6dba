import { scaleLimits } from "@hearth/runtime";
import { afterEach, expect, it } from "@jest/globals";

import { jsonMemoryProblem, parseRecording } from "../index.ts";
import { decodeOtlpExportJson } from "../otlp/index.ts";

const MIB = 2 ** 20;

afterEach(() => scaleLimits(Infinity));

it.each([
  { shape: "objects", bytes: Buffer.alloc(3 * MIB, "{},") },
  { shape: "arrays", bytes: Buffer.alloc(MIB, "[") },
  { shape: "strings", bytes: Buffer.alloc(4 * MIB, '"",') },
])("allows JSON with many $shape only if the memory limit has room for them", ({ bytes }) => {
  expect(jsonMemoryProblem(bytes)).toBeUndefined();
  scaleLimits(512 * MIB);
  expect(jsonMemoryProblem(bytes)).toContain("limit=67108864 bytes (follows -memory-limit)");
});

it("checks every format before it parses", () => {
  scaleLimits(256 * MIB);
  const bytes = Buffer.alloc(MIB, "[");
  for (const format of ["cpuprofile", "heapprofile", "speedscope"] as const)
    expect(() => [...parseRecording(format, bytes, {})]).toThrow("too much memory");
  expect(() => decodeOtlpExportJson(bytes)).toThrow("follows -memory-limit");
});
