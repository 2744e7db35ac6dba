import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { PushRequestSchema } from "@hearth/proto/hearth/segmentwriter/v1";
import { LabelValuesResponseSchema } from "@hearth/proto/types/v1";
import { atOnce, scaleLimits } from "@hearth/runtime";
import { afterEach, expect, it } from "@jest/globals";
import fc from "fast-check";

import { decodeInParts, encodeRequest } from "./codec.ts";

it("encodes a push so that protobuf decodes the same message", () => {
  const anyBatch = fc.record({
    serviceName: fc.string(),
    columns: fc.uint8Array({ maxLength: 300, size: "max" }),
  });
  const anyPush = fc.record({ tenant: fc.string(), shard: fc.nat(), batches: fc.array(anyBatch) });
  fc.assert(
    fc.property(anyPush, (push) => {
      const bytes = new Uint8Array(encodeRequest(PushRequestSchema, push));
      expect(fromBinary(PushRequestSchema, bytes)).toEqual(create(PushRequestSchema, push));
    }),
  );
});

const MIB = 2 ** 20;
const encoded = (names: string[]): Uint8Array =>
  toBinary(LabelValuesResponseSchema, create(LabelValuesResponseSchema, { names }));

afterEach(() => scaleLimits(Infinity));

it("decodes a long list in many steps", () => {
  const names = Array.from({ length: 1000 }, (_, n) => String(n).padEnd(500));
  const steps = () => decodeInParts(LabelValuesResponseSchema, encoded(names));
  expect([...steps()].length).toBeGreaterThan(10);
  expect(atOnce(steps()).names).toEqual(names);
});

it("rejects a response that is too large for the memory limit, before the first step", () => {
  const start = () => decodeInParts(LabelValuesResponseSchema, new Uint8Array(5 * MIB));
  expect(start).not.toThrow();
  scaleLimits(512 * MIB);
  expect(start).toThrow("limit_bytes=4194304 (follows -memory-limit)");
});

it.each([
  { problem: "field_bytes=", bytes: encoded(["x".repeat(2 * MIB)]) },
  { problem: "cannot decode the response", bytes: encoded(["abc"]).subarray(0, 3) },
])("fails with $problem", ({ problem, bytes }) => {
  expect(() => atOnce(decodeInParts(LabelValuesResponseSchema, bytes))).toThrow(problem);
});
