import type { Answer } from "./golden-case.ts";

/** A deliberate difference between Hearth's response and the response recorded from Pyroscope. */
export interface Difference {
  readonly reason: string;
  readonly better: Answer;
}

/**
 * All deliberate differences from Pyroscope's recorded responses, keyed by `<case>/<step id>`. Each
 * is explained for users in `docs/differences.md`.
 */
export const differences: Readonly<Record<string, Difference>> = {
  "errors-push/type-with-dash": {
    reason: "some agents send sample types such as cpu-time; they are stored with underscores",
    better: { status: 200, contentType: "application/json", body: {} },
  },
};
