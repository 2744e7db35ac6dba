import type { QueryBackendService } from "@hearth/query-backend";
import { collectAfterStart } from "@hearth/worker-pool";
import type { ProcessContext } from "../process-context.ts";
import { internalPart, type Part } from "./part.ts";

/** Starts a query thread once the process listens, so that neither waits for the other. */
export function warmUpPart({ logger }: ProcessContext, backend: QueryBackendService): Part {
  // The first query tries again, and reports the error to its caller.
  const note = (error: unknown): void => logger.debug("cannot start a query thread", { error });
  const onListening = (): void => {
    backend.startThread().catch(note);
    collectAfterStart();
  };
  return { ...internalPart(), onListening };
}
