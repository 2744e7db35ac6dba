const LINE_HEIGHT_PX = 18;
const MARGIN_PX = 6;

export interface Caption {
  /** The lines of text. `xPx` and `yPx` give the left end of a line's baseline. */
  readonly lines: readonly { readonly text: string; readonly xPx: number; readonly yPx: number }[];
  readonly heightPx: number;
}

/** Places the lines of a title at the top of an exported image. */
export function layOutCaption(title: string): Caption {
  const lines = title
    .split("\n")
    .map((text, row) => ({ text, xPx: MARGIN_PX, yPx: (row + 1) * LINE_HEIGHT_PX }));
  return { lines, heightPx: lines.length * LINE_HEIGHT_PX + 2 * MARGIN_PX };
}
