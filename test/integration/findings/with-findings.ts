import { defaultsOf } from "@hearth/config";
import { FindingsService, findingsSettings } from "@hearth/findings-service";
import type { ObjectStore } from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { seededRandom } from "@hearth/runtime";
import { noopLogger } from "@hearth/telemetry";
import { TenantDeletions } from "@hearth/tenant-store";
import { ManualClock } from "@hearth/testing";

import { type TaskContext, Transferring } from "../../../libs/worker-pool/src/worker-task.ts";
import * as tasks from "../../../services/addons/findings/src/tasks/findings-worker.ts";
import type { TestFrontend } from "../../../services/query-frontend/test/fakes.ts";

type Tasks = Record<string, (input: never, context: TaskContext) => unknown>;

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
  return { ...test, addon: handlers };
}

/** Runs the tasks of the findings service on this thread, because a thread takes long to start. */
export function runTasksHere({ frontend: { merger } }: TestFrontend, replaced: Partial<Tasks> = {}): void {
  merger.warmUpAnalysis = () => {};
  merger.runTask = async (_, { name, input }, call) => {
    const result = await (replaced[name] ?? (tasks as Tasks)[name]!)(input as never, {
      ...call,
      yieldIfDue: async () => {},
    });
    return result instanceof Transferring ? result.value : result;
  };
}
