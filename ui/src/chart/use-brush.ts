import type { TimeGrid } from "@hearth/analysis";
import type { TimeRange } from "@hearth/reports/text/time-range";
import type { DOMAttributes } from "preact";
import { useState } from "preact/hooks";

import type { Point } from "../controls/placement.ts";
import { rangeOfSteps } from "./grid.ts";

export interface Cursor {
  readonly step: number;
  /** The step at which the selection began. It is undefined unless the user is selecting. */
  readonly anchor: number | undefined;
  /** The position of the tooltip. */
  readonly at: Point;
}

export interface Brush {
  readonly cursor: Cursor | undefined;
  readonly handlers: DOMAttributes<HTMLDivElement>;
}

const KEY_STEPS: Readonly<Record<string, number>> = {
  ArrowLeft: -1,
  ArrowRight: 1,
  PageUp: -10,
  PageDown: 10,
  Home: -Infinity,
  End: Infinity,
};

/**
 * Lets the user point at steps and select a window, with a pointer or the keyboard.
 *
 * @param hasWindow - if true, a plain click clears the window. Otherwise, it selects one step.
 * @param onSelect - receives the window, or undefined if the user clears it.
 */
export function useBrush(
  grid: TimeGrid,
  hasWindow: boolean,
  onSelect: (window: TimeRange | undefined) => void,
): Brush {
  const [cursor, setCursor] = useState<Cursor | undefined>(undefined);
  const lastStep = grid.stepCount - 1;
  const clamp = (step: number): number => Math.max(0, Math.min(lastStep, step));
  const clear = (): void => setCursor(undefined);
  const finish = (window?: TimeRange): void => {
    clear();
    onSelect(window);
  };
  const follow = (event: PointerEvent, isStart: boolean): void => {
    const { left, width } = (event.currentTarget as Element).getBoundingClientRect();
    const step = clamp(Math.floor(((event.clientX - left) / width) * grid.stepCount));
    setCursor({ step, anchor: isStart ? step : cursor?.anchor, at: { x: event.clientX, y: event.clientY } });
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const offset = event.altKey || event.metaKey ? undefined : KEY_STEPS[event.key];
    const current = cursor?.step ?? lastStep;
    const anchor = cursor?.anchor ?? current;
    if (event.key === "Escape") finish();
    else if (event.key === "Enter") finish(rangeOfSteps(grid, anchor, current));
    else if (offset === undefined) return;
    else {
      const { left, width, bottom } = (event.currentTarget as Element).getBoundingClientRect();
      const step = clamp(current + offset);
      setCursor({
        step,
        anchor: event.shiftKey ? anchor : undefined,
        at: { x: left + (width * step) / grid.stepCount, y: bottom },
      });
    }
    event.preventDefault();
  };
  const handlers: Brush["handlers"] = {
    onPointerDown(event) {
      if (event.button !== 0) return;
      event.currentTarget.setPointerCapture(event.pointerId);
      follow(event, true);
    },
    onPointerMove: (event) => follow(event, false),
    onPointerUp() {
      if (cursor?.anchor === undefined) return;
      const clears = hasWindow && cursor.anchor === cursor.step;
      finish(clears ? undefined : rangeOfSteps(grid, cursor.anchor, cursor.step));
    },
    onPointerLeave: clear,
    onBlur: clear,
    onKeyDown,
  };
  return { cursor, handlers };
}
