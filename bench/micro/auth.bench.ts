import { createHash, hash } from "node:crypto";

import { bench, do_not_optimize as keep, group, summary } from "mitata";
import { testAuth, testToken } from "@hearth/auth/testing";
import { systemClock } from "@hearth/runtime";
import { Caller } from "@hearth/tenancy";

const token = testToken("token-0");
const HEADERS = { bearer: `Bearer ${token}`, basic: `Basic ${btoa(`hearth:${token}`)}` };

/** A check covers all that a request needs: the token, its tenant and its role. */
export function register(): void {
  group("checking a token", () => {
    summary(() => {
      bench("SHA-256 in one call", () => keep(hash("sha256", token))).baseline(true);
      bench("SHA-256 with createHash", () => keep(createHash("sha256").update(token).digest()));
      for (const tokenCount of [1, 10_000]) {
        const entries = Array.from({ length: tokenCount }, (_, i) => [
          `token-${i}`,
          { tenants: ["shop"], roles: ["write"] },
        ]);
        const { auth } = testAuth({ tokens: Object.fromEntries(entries) }, { clock: systemClock });
        const settings = { multitenancyEnabled: true, identify: auth.identify };
        for (const [form, authorization] of Object.entries(HEADERS)) {
          const request = { headers: { authorization }, remoteAddress: undefined };
          bench(`${form} among ${tokenCount}`, () =>
            auth.admit(new Caller(request, settings), { action: "push", role: "write" }));
        }
      }
    });
  });
}
