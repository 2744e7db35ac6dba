import { UnavailableError } from "@hearth/errors";
import { withTimeLimit, type Clock } from "@hearth/runtime";

/** Nothing tells us if a thread exits while it starts, so we don't wait forever. */
const START_LIMIT = { ms: 60_000, what: "starting the thread" };

/**
 * Makes a service start its worker thread and load its code. Pushes arrive as soon as the process
 * is ready, and would otherwise wait for that, which can take seconds on a busy machine.
 *
 * @throws {UnavailableError} if the thread fails or does not start in time.
 */
export async function startIngestThread(
  service: { startThread(signal: AbortSignal): Promise<void> },
  clock: Pick<Clock, "sleep">,
): Promise<void> {
  try {
    await withTimeLimit(START_LIMIT, clock, (signal) => service.startThread(signal));
  } catch (error) {
    const cause = error instanceof UnavailableError ? (error.cause ?? error) : error;
    throw new UnavailableError("cannot start the ingest thread", { cause, operatorFacts: String(cause) });
  }
}
