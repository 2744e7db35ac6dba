import { VersionedDocument, type TenantStoreDeps } from "@hearth/tenant-store";
import * as z from "zod";

const claimSchema = z.object({ monitor: z.string(), untilMs: z.number() });

/**
 * Decides which monitor checks a tenant. A claim lasts for one interval, and nobody has to give it
 * back, so another monitor takes over by itself if the holder dies. Claims only save work: if two
 * monitors check a tenant at once, because their clocks differ, they store the same findings.
 */
export class CheckClaims {
  readonly #document: VersionedDocument<z.infer<typeof claimSchema>>;
  readonly #deps: TenantStoreDeps;
  readonly #intervalMs: number;
  readonly #monitor: string;

  constructor(intervalMs: number, deps: TenantStoreDeps) {
    this.#document = new VersionedDocument("check-claims", claimSchema, deps);
    this.#deps = deps;
    this.#intervalMs = intervalMs;
    this.#monitor = Buffer.from(deps.random.fill(new Uint8Array(8))).toString("hex");
  }

  /** Takes or renews the claim on a tenant. Returns false if another monitor holds it. */
  async claim(tenant: string, signal: AbortSignal): Promise<boolean> {
    const [claim] = await this.#document.update(
      tenant,
      (claims) => {
        const nowMs = this.#deps.clock.nowMs();
        const leftMs = (claims[0]?.untilMs ?? 0) - nowMs;
        // A claim that reaches too far was made with a wrong clock, or with a longer interval.
        const isValid = leftMs > 0 && leftMs <= 2 * this.#intervalMs;
        const wantsRenewal = claims[0]?.monitor === this.#monitor && leftMs < this.#intervalMs / 2;
        if (isValid && !wantsRenewal) return claims;
        return [{ monitor: this.#monitor, untilMs: nowMs + this.#intervalMs }];
      },
      signal,
    );
    return claim?.monitor === this.#monitor;
  }
}
