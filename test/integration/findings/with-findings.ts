import { defaultsOf } from "@hearth/config";
import { FindingsService, findingsSettings } from "@hearth/findings-service";
import type { ObjectStore } from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { seededRandom } from "@hearth/runtime";
import { noopLogger } from "@hearth/telemetry";
import { TenantDeletions } from "@hearth/tenant-store";
import { ManualClock } from "@hearth/testing";

import type { TestFrontend } from "../../../services/query-frontend/test/fakes.ts";

/** Connects a frontend with a real findings service, as `services/standalone` does. */
export function withFindings(
  test: TestFrontend,
  bucket: ObjectStore = new MemoryObjectStore({ clock: new ManualClock() }),
): TestFrontend {
  const { frontend, clock, metrics } = test;
  const tenantDeletions = new TenantDeletions({
    fetch: async () => ({ lastNumber: 0n, tenantDeletedMs: 0n, deletions: [] }),
    clock,
  });
  const { handlers } = new FindingsService(
    { ...defaultsOf(findingsSettings), queryTimeoutMs: frontend.settings.queryTimeoutMs },
    {
      openObjectStore: async () => bucket,
      tenantDeletions,
      clock,
      random: seededRandom(1),
      registry: metrics,
      logger: noopLogger,
    },
  );
  return { ...test, frontend: { ...frontend, findings: handlers } };
}
