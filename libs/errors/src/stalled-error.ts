import { FailedPreconditionError } from "./domain-error.ts";

/**
 * Work was stopped, because its thread made no progress. Its code tells clients and other services
 * not to retry, since the same work would stall the next thread too.
 */
export class StalledError extends FailedPreconditionError {
  constructor(limitMs: number) {
    super(
      {
        reason: "invalid_request",
        problem: `the work was stopped because it made no progress: limit=${limitMs / 1000}s (-thread-stall-limit)`,
        setting: "-thread-stall-limit",
        remedy: "send or ask for less at once, or raise the limit",
      },
      { failureClass: "too_large" },
    );
  }
}
