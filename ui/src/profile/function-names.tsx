import { type CallPair, type Origin, parseFunctionName } from "@hearth/analysis";
import type { VNode } from "preact";

import { OriginSwatch } from "../flame/origin-swatch.tsx";

export function FunctionName({ name, origin }: { name: string; origin: Origin }): VNode {
  const parsed = parseFunctionName(name);
  return (
    <span class="function-name" title={name}>
      <OriginSwatch origin={origin} packageName={parsed.package} />
      <span class="cut">
        <bdi>{parsed.short}</bdi>{" "}
      </span>
    </span>
  );
}

/**
 * Names a call pair (the last function of the user's own code on a stack, and its callee) on two
 * lines, such as "promo.(*Rule).Matches", "calls regexp.MustCompile".
 */
export function CallName(pair: CallPair): VNode {
  const { caller, callee, owner } = pair;
  const call = callee ? `calls ${parseFunctionName(callee).short}` : "in the function itself";
  return (
    <span class="call-name">
      <FunctionName name={listedFunctionOf(pair)} origin={owner} />
      <small class="quiet cut" title={callee}>
        {caller ? call : "runs outside your code"}{" "}
      </small>
    </span>
  );
}

/** Returns the function that a call pair is listed under. */
export function listedFunctionOf({ caller, callee }: CallPair): string {
  return caller || callee;
}
