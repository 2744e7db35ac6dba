const STATUSES = ["passed", "failed", "not installed"] as const;

export interface Outcome {
  readonly name: string;
  readonly status: (typeof STATUSES)[number];
  /** Describes the result or the failure. Only the first line appears in the summary. */
  readonly message: string;
}

export function summarize(outcomes: readonly Outcome[]): string {
  const rows = [{ name: "SENDER", status: "RESULT", message: "DETAILS" }, ...outcomes];
  const nameWidth = Math.max(...rows.map(({ name }) => name.length));
  const statusWidth = Math.max(...rows.map(({ status }) => status.length));
  const table = rows.map(({ name, status, message }) =>
    [name.padEnd(nameWidth), status.padEnd(statusWidth), message.split("\n")[0]].join("  "),
  );
  const counts = STATUSES.map((status) => `${count(outcomes, status)} ${status}`);
  return [...table, "", counts.join(", ")].join("\n");
}

/** A run in which nothing could be installed proves nothing, so it is never a success. */
export function isSuccess(outcomes: readonly Outcome[], options: { readonly requiresAll: boolean }): boolean {
  return (
    count(outcomes, "failed") === 0 &&
    count(outcomes, "passed") >= (options.requiresAll ? outcomes.length : 1)
  );
}

function count(outcomes: readonly Outcome[], status: Outcome["status"]): number {
  return outcomes.filter((outcome) => outcome.status === status).length;
}
