import type { QueryBackendService } from "@hearth/query-backend";
import { warmUpQueries } from "@hearth/query-frontend";
import { TaskGroup } from "@hearth/runtime";
import type { ProcessContext } from "../process-context.ts";
import { internalPart, type Part } from "./part.ts";

/** Warms up the code of queries in the background, once the process listens. */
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
  return { ...internalPart(), onListening: () => tasks.spawn("warm-up", warmUp) };
}
