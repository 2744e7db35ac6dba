import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { systemClock } from "./clock.ts";
import { seededRandom } from "./random.ts";
import { base32Value, isUlid, UlidFactory, ulidFrom, ulidTimeMs } from "./ulid.ts";

describe("ulidFrom", () => {
  it.each([
    { timeMs: 0, bits: new Uint8Array(10), ulid: "00000000000000000000000000" },
    { timeMs: 2 ** 48 - 1, bits: new Uint8Array(10).fill(255), ulid: "7ZZZZZZZZZZZZZZZZZZZZZZZZZ" },
    { timeMs: 1, bits: Uint8Array.of(8, 0, 0, 0, 0, 0, 0, 0, 0, 33), ulid: "00000000011000000000000011" },
  ])("encodes the time, then the bits, in base 32: $ulid", ({ timeMs, bits, ulid }) => {
    expect(ulidFrom(timeMs, bits)).toBe(ulid);
  });

  it("returns a distinct ULID for each time and bits", () => {
    const anyBits = fc.uint8Array({ minLength: 10, maxLength: 10 });
    fc.assert(
      fc.property(fc.nat({ max: 2 ** 48 - 1 }), anyBits, anyBits, (timeMs, bits, others) => {
        const ulid = ulidFrom(timeMs, bits);
        expect(isUlid(ulid)).toBe(true);
        expect(ulidTimeMs(ulid)).toBe(timeMs);
        expect(ulidFrom(timeMs, others) === ulid).toBe(bits.every((byte, i) => byte === others[i]));
      }),
    );
  });
});

it.each([
  { name: "keep increasing if the clock goes back a little", backMs: 60_000, wantMs: 100_000 },
  { name: "follow a clock that goes back by over a minute", backMs: 60_001, wantMs: 39_999 },
])("IDs $name", ({ backMs, wantMs }) => {
  let nowMs = 100_000;
  const ulids = new UlidFactory({ clock: { ...systemClock, nowMs: () => nowMs }, random: seededRandom(1) });
  ulids.next();
  nowMs -= backMs;
  expect(ulidTimeMs(ulids.next())).toBe(wantMs);
});

it("consecutive IDs count up by one, whatever the clock does", () => {
  const times = [100_000, 100_000, 200_000, 199_000, 5];
  const clock = { ...systemClock, nowMs: () => times.shift()! };
  const ulids = new UlidFactory({ clock, random: seededRandom(1) }, { isConsecutive: true });
  const numbers = Array.from({ length: times.length }, () => base32Value(ulids.next().slice(-8)));
  expect(numbers.map((number) => number - numbers[0]!)).toEqual([0, 1, 2, 3, 4]);
});
