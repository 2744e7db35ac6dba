import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { FONT, paint } from "./paint.ts";
import { type Scene, sceneHeightPx } from "./scene.ts";

/** The canvas moves in steps of this many lines, so that most scroll events need no repaint. */
const LINE_STEP = 8;

export interface FlameCanvasProps {
  readonly scene: Scene;
  readonly scrollTopPx: number;
  readonly heightPx: number;
}

/** Paints only the rows in view. A canvas for thousands of rows would exceed browsers' limits. */
export function FlameCanvas({ scene, scrollTopPx, heightPx }: FlameCanvasProps): VNode {
  const ref = useRef<HTMLCanvasElement>(null);
  const { rowHeightPx } = scene;
  const firstLine = Math.max(0, Math.floor(scrollTopPx / rowHeightPx / LINE_STEP) - 1) * LINE_STEP;
  const remainingLines = Math.max(0, sceneHeightPx(scene) / rowHeightPx - firstLine);
  const lineCount = Math.min(remainingLines, Math.ceil(heightPx / rowHeightPx) + 3 * LINE_STEP);
  const hasFont = useFont();
  useLayoutEffect(() => {
    if (ref.current) paint(ref.current, scene, { firstLine, lineCount, pixelRatio: devicePixelRatio });
  }, [scene, firstLine, lineCount, hasFont, devicePixelRatio]);
  const style = {
    top: `${firstLine * rowHeightPx}px`,
    width: `${scene.layout.widthPx}px`,
    height: `${lineCount * rowHeightPx}px`,
  };
  return <canvas ref={ref} style={style} />;
}

/**
 * Returns true once the graph's font has loaded or failed to load. The caller must then repaint,
 * because the browser does not redraw text on a canvas when a font arrives.
 */
function useFont(): boolean {
  const [isSettled, setSettled] = useState(() => document.fonts.check(FONT));
  useLayoutEffect(() => {
    const settle = (): void => setSettled(true);
    document.fonts.load(FONT).then(settle, settle);
  }, []);
  return isSettled;
}
