import type { BuildLocation } from "@hearth/object-store";
import { usePrecisionMs } from "@hearth/tenant-store/debug-files";
import { BinaryQueue } from "./binary-queue.ts";

const PAUSE_MS = 100;
const PAUSE_AFTER_FAILURE_MS = 60_000;

/**
 * Keeps debug information from expiring while profiles still need it. An agent offers each file
 * only once, and the binary may keep running long after that. We therefore mark a file as used when
 * its build ID appears in new profiles.
 */
export class BinariesInUse extends BinaryQueue {
  protected cooldownMs(tenant: string): number {
    return usePrecisionMs(this.deps.limits.limitsFor(tenant).retentionPeriodMs);
  }

  protected async handle(build: BuildLocation, stop: AbortSignal): Promise<number> {
    const { store, metrics, logger } = this.deps;
    try {
      await store.markUsed(build, stop);
      return PAUSE_MS;
    } catch (error) {
      if (stop.aborted) throw error;
      metrics.markFailures.inc();
      logger.warn(
        "cannot record that a binary is in use, so its debug information may expire; give distributors access to the bucket, or set -debug-info.enabled=false",
        { ...build, error },
      );
      this.retryAfter(build, PAUSE_AFTER_FAILURE_MS);
      return PAUSE_AFTER_FAILURE_MS;
    }
  }
}
