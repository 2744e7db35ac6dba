import type { ComponentChildren, VNode } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";

import { showAt, type Point } from "./placement.ts";

/** Shows details next to the pointer. */
export function Tooltip({
  at,
  children,
}: {
  readonly at: Point;
  readonly children: ComponentChildren;
}): VNode {
  const ref = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (ref.current) showAt(ref.current, { x: at.x + 12, y: at.y - 12, width: 0, height: 24 });
  });
  return (
    <div ref={ref} class="tip" popover="manual" role="tooltip">
      {children}
    </div>
  );
}
