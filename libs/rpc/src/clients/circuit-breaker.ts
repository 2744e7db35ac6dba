import { assertNever } from "@hearth/errors";

/**
 * The state of a circuit breaker. The breaker rejects calls to an unresponsive process, so that
 * callers can fail over immediately. After a delay, it lets a few trial calls through to see
 * whether the process has recovered. All state transitions are pure functions that never read the
 * clock themselves.
 */
export type Breaker =
  /** Calls are allowed. `failureCount` is the number of consecutive failures so far. */
  | { readonly type: "closed"; readonly failureCount: number }
  | { readonly type: "open"; readonly untilMs: number }
  /** The process gets only {@link TRIAL_CALLS} calls, unless no other process is available. */
  | { readonly type: "half-open"; readonly inFlightCount: number; readonly successCount: number };

/**
 * How a call ended. `responded` means that the process responded, even if the response was an
 * error. `abandoned` means that the caller canceled it or timed out first, which tells us nothing
 * about the health of the process.
 */
export type Outcome = "responded" | "unavailable" | "abandoned";

const MAX_FAILURES = 3;
const OPEN_MS = 1_000;
const TRIAL_CALLS = 5;

/** The initial state of a circuit breaker, in which all calls are allowed. */
export const closedBreaker: Breaker = { type: "closed", failureCount: 0 };

/**
 * Returns whether calls must fail at once. A half-open breaker never rejects. Callers prefer
 * processes for which {@link admits} is true, so a call beyond the trial calls has nowhere else to
 * go. Rejecting it would fail queries until the trial calls end, which can take long, although the
 * process has recovered.
 */
export function rejects(breaker: Breaker, nowMs: number): boolean {
  return breaker.type === "open" && nowMs < breaker.untilMs;
}

/** Returns whether the process is a good choice for a call that starts now. */
export function admits(breaker: Breaker, nowMs: number): boolean {
  switch (breaker.type) {
    case "closed":
      return true;
    case "open":
      return nowMs >= breaker.untilMs;
    case "half-open":
      return breaker.inFlightCount + breaker.successCount < TRIAL_CALLS;
    default:
      return assertNever(breaker);
  }
}

/** Records the start of a call that the breaker has not rejected. */
export function stepAdmit(breaker: Breaker): Breaker {
  switch (breaker.type) {
    case "closed":
      return breaker;
    case "open":
      return { type: "half-open", inFlightCount: 1, successCount: 0 };
    case "half-open":
      return { ...breaker, inFlightCount: breaker.inFlightCount + 1 };
    default:
      return assertNever(breaker);
  }
}

/**
 * Records the outcome of a call and returns the breaker's new state. An open breaker ignores all
 * outcomes. A half-open breaker counts every outcome as a trial, even if the call started before
 * the breaker became half-open.
 */
export function stepOutcome(breaker: Breaker, outcome: Outcome, nowMs: number): Breaker {
  switch (breaker.type) {
    case "closed":
      return stepClosed(breaker.failureCount, outcome, nowMs);
    case "open":
      return breaker;
    case "half-open":
      return stepTrial(breaker, outcome, nowMs);
    default:
      return assertNever(breaker);
  }
}

function stepTrial(breaker: Breaker & { type: "half-open" }, outcome: Outcome, nowMs: number): Breaker {
  if (outcome === "unavailable") return { type: "open", untilMs: nowMs + OPEN_MS };
  const inFlightCount = Math.max(0, breaker.inFlightCount - 1);
  const successCount = breaker.successCount + (outcome === "responded" ? 1 : 0);
  return successCount >= TRIAL_CALLS ? closedBreaker : { type: "half-open", inFlightCount, successCount };
}

function stepClosed(failureCount: number, outcome: Outcome, nowMs: number): Breaker {
  if (outcome === "responded") return closedBreaker;
  if (outcome === "abandoned") return { type: "closed", failureCount };
  return failureCount + 1 >= MAX_FAILURES
    ? { type: "open", untilMs: nowMs + OPEN_MS }
    : { type: "closed", failureCount: failureCount + 1 };
}
