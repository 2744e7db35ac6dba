import { Code } from "@hearth/errors";
import { ManualClock } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { type Rate, RateLimiter } from "./rate-limiter.ts";

const MIB = 2 ** 20;
const DEFAULT = { ingestionRateMb: 4, ingestionBurstSizeMb: 0 };
const SMALL_BURST = { ingestionRateMb: 4, ingestionBurstSizeMb: 2 };

/** Requests of any size from a byte to two bursts, as fractions of what the rate allows in 15 s. */
const requests = fc.array(
  fc.record({
    gapMs: fc.oneof(fc.constant(0), fc.nat(1000), fc.nat(20_000)),
    share: fc.oneof(...[0.01, 0.2, 2].map((max) => fc.double({ min: 1e-6, max, noNaN: true }))),
  }),
  { maxLength: 200, size: "max" },
);
const rates = fc.constantFrom(0.1, 4, 100).map((ingestionRateMb) => ({ ...DEFAULT, ingestionRateMb }));

describe("RateLimiter", () => {
  it("admits everything of a tenant that stays below its rate in every 15 seconds", () => {
    fc.assert(
      fc.property(requests, rates, (wanted, rate) => {
        const { clock, admits } = limiterFor(rate);
        const sent: { atMs: number; share: number }[] = [];
        for (const { gapMs, share } of wanted) {
          clock.jump(gapMs);
          const recent = sent.filter(({ atMs }) => atMs > clock.nowMs() - 15_000);
          if (recent.reduce((sum, each) => sum + each.share, share) >= 0.999) continue;
          sent.push({ atMs: clock.nowMs(), share });
          expect(admits(share * 15 * rate.ingestionRateMb * MIB)).toBe(true);
        }
      }),
    );
  });

  it("admits no more than the rate in the long run", () => {
    fc.assert(
      fc.property(requests, rates, (wanted, rate) => {
        const { clock, admits } = limiterFor(rate);
        let [admitted, elapsedMs] = [0, 0];
        for (const { gapMs, share } of wanted) {
          clock.jump(gapMs);
          elapsedMs += gapMs;
          if (admits(share * 15 * rate.ingestionRateMb * MIB)) admitted += share;
        }
        // Each of the two buckets holds one burst, and can be overdrawn by one request.
        expect(admitted).toBeLessThanOrEqual(elapsedMs / 15_000 + (1 + 2) + (1 + 1));
      }),
    );
  });

  it.each([
    { rate: DEFAULT, want: 60 },
    { rate: { ...DEFAULT, ingestionRateMb: 10 }, want: 150 },
    { rate: SMALL_BURST, want: 2 },
    { rate: { ...SMALL_BURST, ingestionRateMb: 0 }, want: 1000 },
  ])("admits $want MiB at once with $rate, however long the tenant was idle", ({ rate, want }) => {
    const { clock, admits } = limiterFor(rate);
    admits(MIB);
    clock.jump(3_600_000);
    expect(Array.from({ length: 1000 }, () => admits(MIB)).filter(Boolean)).toHaveLength(want);
  });

  it("admits a request above the burst, whose debt delays only other large ones", () => {
    const { clock, admits } = limiterFor(DEFAULT);
    expect([admits(100 * MIB), admits(5 * MIB), admits(4 * MIB)]).toEqual([true, false, true]);
    clock.jump(11_000);
    expect(admits(5 * MIB)).toBe(false);
    clock.jump(1);
    expect(admits(5 * MIB)).toBe(true);
  });

  it("takes no tokens for a check or a rejected request, nor from other tenants", () => {
    const { clock, limiter, admits } = limiterFor(SMALL_BURST);
    limiter.check("acme", 2 * MIB, SMALL_BURST);
    expect([admits(2 * MIB), admits(2 * MIB), admits(2 * MIB, "other")]).toEqual([true, false, true]);
    clock.jump(1);
    expect(admits(1)).toBe(true);
  });

  it("reports the limit, its value, the tenant, how to raise it, and when to retry", () => {
    const { limiter } = limiterFor(SMALL_BURST);
    limiter.take("acme", MIB, SMALL_BURST, 3 * MIB);
    const attempt = (): void => limiter.take("acme", MIB, SMALL_BURST);
    expect(attempt).toThrow(
      "push rate limit (ingestion_rate_mb: 4 MiB per second, ingestion_burst_size_mb: 2.0 MiB) of tenant acme exceeded " +
        "while adding 1.000 MiB; send less, or raise -distributor.ingestion-rate-limit-mb globally or in the " +
        "overrides of this tenant",
    );
    expect(attempt).toThrow(expect.objectContaining({ code: Code.ResourceExhausted, retryAfterMs: 251 }));
  });

  it("remembers a slow tenant's use while thousands of faster ones arrive", () => {
    const { clock, limiter, admits } = limiterFor({ ...SMALL_BURST, ingestionRateMb: 0.1 });
    expect([admits(MIB), admits(2 * MIB)]).toEqual([true, true]);
    clock.jump(2_000);
    for (let other = 0; other <= 10_000; other++) limiter.take(`fast-${other}`, 1, SMALL_BURST);
    expect(admits(MIB)).toBe(false);
  });
});

function limiterFor(rate: Rate) {
  const clock = new ManualClock();
  const limiter = new RateLimiter({ clock });
  const admits = (sizeBytes: number, tenant = "acme"): boolean => {
    try {
      limiter.take(tenant, sizeBytes, rate);
      return true;
    } catch {
      return false;
    }
  };
  return { clock, limiter, admits };
}
