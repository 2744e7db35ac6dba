import { useEffect, useRef } from "preact/hooks";

import { after } from "../browser/clock.ts";

const LONG_PRESS_MS = 450;

export interface LongPressHandlers {
  readonly onPointerDown: (event: PointerEvent) => void;
  readonly onPointerUp: () => void;
  readonly onPointerCancel: () => void;
  readonly onTouchEnd: (event: TouchEvent) => void;
}

/** Detects a long press, because iOS sends no `contextmenu` event. Scrolling cancels the press. */
export function useLongPress(action: (event: PointerEvent) => void): LongPressHandlers {
  const press = useRef<{ cancel?: () => void; hasFired?: boolean }>({}).current;
  const cancel = (): void => press.cancel?.();
  useEffect(() => cancel, []);
  return {
    onPointerDown(event) {
      cancel();
      press.hasFired = false;
      if (event.pointerType !== "touch") return;
      press.cancel = after(LONG_PRESS_MS, () => {
        press.hasFired = true;
        action(event);
      });
    },
    onPointerUp: cancel,
    onPointerCancel: cancel,
    onTouchEnd(event) {
      // Lifting the finger would otherwise count as a click.
      if (press.hasFired && event.cancelable) event.preventDefault();
    },
  };
}
