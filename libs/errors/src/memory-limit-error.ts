import { ResourceExhaustedError, type FailureClass } from "./domain-error.ts";
import { RETRY_AFTER_MS } from "./retryable.ts";

/** Work was rejected or stopped, because the process was about to run out of memory. */
export class MemoryLimitError extends ResourceExhaustedError {
  constructor(
    { usedBytes, limitBytes }: { readonly usedBytes: number; readonly limitBytes: number },
    failureClass?: FailureClass,
  ) {
    super(
      {
        reason: "overloaded",
        problem: `the server is short of memory: used_bytes=${usedBytes} limit_bytes=${limitBytes} (-memory-limit)`,
        setting: "-memory-limit",
        // Work that was stopped for its own size would probably be stopped again.
        remedy: `${failureClass === "too_large" ? "" : "retry, "}send or ask for less at once, or give the server more memory`,
      },
      { retryAfterMs: RETRY_AFTER_MS, failureClass },
    );
  }
}
