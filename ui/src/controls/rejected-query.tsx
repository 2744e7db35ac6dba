import { describeInvalidPattern } from "@hearth/reports/text/invalid-pattern";
import { capitalize } from "@hearth/reports/text/names";
import type { VNode } from "preact";

export interface RejectedQueryProps {
  readonly message: string;
  /** The general error, which is shown unless a regular expression is at fault. */
  readonly children: VNode;
}

/** Explains an invalid regular expression, for which neither a retry nor the request's ID would help. */
export function RejectedQuery({ message, children }: RejectedQueryProps): VNode {
  const problem = describeInvalidPattern(message);
  if (!problem) return children;
  return (
    <div class="state" role="alert">
      <h2>Correct or remove the filter</h2>
      <p>{capitalize(problem)}.</p>
    </div>
  );
}
