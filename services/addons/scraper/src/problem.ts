import { Code, DomainError } from "@hearth/errors";

/** Reasons are also metric labels and part of the API, so they must not be renamed. */
export type Reason =
  | "invalid_target"
  | "unreachable"
  | "tls"
  | "timeout"
  | "redirect"
  | "status"
  | "too_large"
  | "malformed"
  | "overloaded"
  | "baseline_memory"
  | "not_stored"
  | "discovery"
  | "too_many_targets"
  | "configuration"
  | "internal";

/** A failure as the page /status shows it. It is plain data, so threads can exchange it. */
export interface Problem {
  readonly reason: Reason;
  readonly message: string;
  readonly remedy: string;
}

export class ScrapeError extends DomainError {
  readonly code = Code.Unavailable;
  readonly problem: Problem;

  constructor(problem: Problem, options?: ErrorOptions) {
    super(`${problem.message}; ${problem.remedy}`, options);
    this.problem = problem;
  }
}

export function messageOf(error: unknown): string {
  return (error as Partial<Error> | undefined)?.message ?? String(error);
}

export function tooLarge(limitBytes: number): Problem {
  return {
    reason: "too_large",
    message: `the profile is larger than ${limitBytes} bytes`,
    remedy: "raise -scrape.max-profile-size, or lower the program's sampling rate",
  };
}
