import type { GoldenResponse } from "./golden-case.ts";
import { withJoinedCallees } from "./joined-callees.ts";

/** A deliberate difference between Hearth's response and the response recorded from Pyroscope. */
export interface Difference {
  readonly reason: string;
  readonly better: GoldenResponse;
}

/**
 * All deliberate differences from Pyroscope's recorded responses, keyed by `<case>/<step id>`. Each
 * is explained for users in `docs/reference/differences.md`.
 */
export const differences: Readonly<Record<string, Difference>> = {
  "errors-push/type-with-dash": {
    reason: "some agents send sample types such as cpu-time; they are stored with underscores",
    better: { status: 200, contentType: "application/json", body: {} },
  },
  "query-go-pgo/keep-all-joined": {
    reason: "call sites keep their line, even if they are the leaf of another stack",
    // This recording has the whole stacks. It counts samples of 10 ms each instead of nanoseconds.
    better: withJoinedCallees("query-go-pgo", { id: "keep-all-joined", from: "keep-5", scale: 10_000_000n }),
  },
  "query-go-pgo-real/keep-5": {
    reason: "call sites keep their line, even if they are the leaf of another stack",
    better: withJoinedCallees("query-go-pgo-real", { id: "keep-5", from: "whole", scale: 1n }),
  },
};
