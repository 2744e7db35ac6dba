import { anyCodePoint } from "@hearth/testing/any-code-point";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { ResponseLimit } from "./response-limit.ts";

describe("ResponseLimit", () => {
  it("never overestimates JSON, so it rejects nothing that fits", () => {
    fc.assert(
      fc.property(fc.jsonValue({ stringUnit: anyCodePoint }), (value) => {
        expect(ResponseLimit.NONE.checkValue(value, "json")).toBeLessThanOrEqual(
          Buffer.byteLength(JSON.stringify(value)),
        );
      }),
    );
  });

  it("counts the escape sequences of JSON exactly", () => {
    fc.assert(
      fc.property(fc.string({ unit: "binary-ascii" }), (text) => {
        expect(ResponseLimit.NONE.checkValue(text, "json")).toBe(JSON.stringify(text).length - 2);
      }),
    );
  });

  it("rejects a terabyte of repeated strings without visiting all of them", () => {
    const row = Array.from({ length: 10_000 }, () => ({ name: "x".repeat(10_000) }));
    const table = Array.from({ length: 10_000 }, () => row);
    expect(() => new ResponseLimit(2 ** 20).checkValue(table, "binary")).toThrow(
      "limit_bytes=1048576 (-query-frontend.max-response-size)",
    );
  });

  it("accepts a size up to the limit", () => {
    const limit = new ResponseLimit(10);
    expect(limit.checkValue({ bytes: new Uint8Array(10) }, "binary")).toBe(10);
    expect(() => limit.check(11)).toThrow("too large");
  });
});
