import type { Size } from "../browser/layout.ts";

/** A position in the viewport, in CSS pixels. */
export interface Point {
  readonly x: number;
  readonly y: number;
}

const MARGIN = 8;

/** Places a floating box below its anchor, or flips it where it would leave the viewport. */
export function placeBox(anchor: Point & Size, box: Size, viewport: Size): Point {
  const maxX = viewport.width - box.width - MARGIN;
  const maxY = viewport.height - box.height - MARGIN;
  const below = anchor.y + anchor.height + 4;
  const above = anchor.y - box.height - 4;
  const x = anchor.x <= maxX ? anchor.x : anchor.x + anchor.width - box.width;
  const y = below <= maxY || above < MARGIN ? below : above;
  return { x: Math.max(MARGIN, Math.min(x, maxX)), y: Math.max(MARGIN, Math.min(y, maxY)) };
}

/** Shows a `popover` element next to its anchor, above all other content. */
export function showAt(element: HTMLElement, anchor: Point & Size): void {
  element.togglePopover(true);
  const viewport = { width: document.documentElement.clientWidth, height: innerHeight };
  const { x, y } = placeBox(anchor, element.getBoundingClientRect(), viewport);
  element.style.translate = `${Math.round(x)}px ${Math.round(y)}px`;
}
