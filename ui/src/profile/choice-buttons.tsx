import type { VNode } from "preact";

import { setParams } from "../address/router.ts";

export interface ChoiceButtonsProps {
  readonly parameter: string;
  readonly value: string;
  /** The label for each value of the parameter. */
  readonly labels: Readonly<Record<string, string>>;
}

/** Buttons that each set a URL parameter to one value, without adding to the history. */
export function ChoiceButtons({ parameter, value, labels }: ChoiceButtonsProps): VNode[] {
  return Object.entries(labels).map(([choice, label]) => (
    <button
      key={choice}
      aria-pressed={choice === value}
      onClick={() => setParams({ [parameter]: choice }, { replace: true })}
    >
      {label}
    </button>
  ));
}
