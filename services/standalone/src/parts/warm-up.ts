import type { QueryBackendService } from "@hearth/query-backend";
import { warmUpQueries } from "@hearth/query-frontend";
import { TaskGroup } from "@hearth/runtime";
import type { ReadinessCheck } from "@hearth/server";
import type { ProcessContext } from "../process-context.ts";
import { internalPart, type Part } from "./part.ts";

/**
 * Warms up the code of queries in the background, once the process listens. A backend without a
 * frontend is not ready until then: others can take its queries, which would otherwise compete with
 * the warm-up. On a busy node, that takes many seconds.
 */
export function warmUpPart(context: ProcessContext, backend: QueryBackendService): Part {
  const { clock, logger } = context;
  const tasks = new TaskGroup((_, error) =>
    logger.warn("warming up failed; the first queries will be slower", { error }),
  );
  context.resources.defer(() => tasks.stop());
  const warmUp = async (stop: AbortSignal): Promise<void> => {
    const sample = await backend.openSample(stop);
    await sample.warmUp(stop);
    if (context.runs("query-frontend"))
      await warmUpQueries(sample, { clock, queryThreads: backend.threads }, stop);
    logger.debug("queries are warmed up");
  };
  let isOver = false;
  const check: ReadinessCheck = {
    name: "query backend",
    covers: "process",
    check: () => (isOver ? undefined : "it is warming up"),
  };
  return {
    ...internalPart(context.runs("query-frontend") ? [] : [check]),
    onListening: () => tasks.spawn("warm-up", (stop) => warmUp(stop).finally(() => (isOver = true))),
  };
}
