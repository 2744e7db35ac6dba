import type { Clock } from "@hearth/runtime";

import { messageOf, type Problem } from "../problem.ts";
import type { Candidate } from "../targets/target.ts";

/** Receives what one discovery finds. A source is a file, a DNS name or a pod. */
export interface Sink {
  /**
   * Replaces a source's candidates (targets before relabeling). Await each call before the next.
   */
  set(source: string, candidates: Iterable<Candidate>): Promise<void>;
  /** Removes the candidates of all other sources. */
  keepOnly(sources: ReadonlySet<string>): Promise<void>;
  /** Reports the current problem, or that there is none. Known targets stay. */
  report(problem: Problem | undefined): void;
}

/**
 * Looks for targets until `stop` aborts. It can be started again. Each run must begin by setting
 * all of its sources and then calling `report`.
 */
export type Discovery = (sink: Sink, stop: AbortSignal) => Promise<void>;

/** Creates a discovery that calls `refresh` again and again, and reports how that went. */
export function polling(
  refresh: (sink: Sink) => Promise<void>,
  { intervalMs, remedy }: { readonly intervalMs: number; readonly remedy: string },
  clock: Pick<Clock, "sleep">,
): Discovery {
  return async (sink, stop) => {
    for (;;) {
      try {
        await refresh(sink);
        sink.report(undefined);
      } catch (error) {
        sink.report({ reason: "discovery", message: messageOf(error), remedy });
      }
      await clock.sleep(intervalMs, stop);
    }
  };
}
