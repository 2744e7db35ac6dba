import { childrenOf, type FrameTree, largestOf, ROOT, weightOf } from "./frame-tree.ts";

/** Bars narrower than this share a pixel with their neighbors. */
const MIN_BAR_PX = 0.6;
/** A chain of nested calls is folded into one bar only if it has at least this many frames. */
const MIN_CHAIN_LENGTH = 3;
/** The last frame of a folded chain keeps at least this share of the first frame's weight. */
const MIN_CHAIN_SHARE = 0.8;

export interface LayoutOptions {
  readonly widthPx: number;
  /** The frame that fills the width. Its ancestors stay visible above it. */
  readonly focus: number;
  readonly canFold: (frame: number) => boolean;
}

/** The bars of a flame graph as columns, in depth-first order. Bar 0 is the root. */
export interface Layout {
  readonly tree: FrameTree;
  readonly widthPx: number;
  readonly barCount: number;
  readonly rowCount: number;
  /**
   * The index of the focused bar. All earlier bars are its ancestors, one per row, so the index is
   * also the bar's row.
   */
  readonly focusBar: number;
  /**
   * A bar shows the frames from `first` to `last`. Usually these are the same frame. They differ
   * for a folded chain: a run of nested calls that is drawn as a single bar. The calls that branch
   * off a chain are drawn directly below it, after the callees of its last frame.
   */
  readonly first: Uint32Array;
  readonly last: Uint32Array;
  readonly row: Uint32Array;
  readonly x: Float32Array;
  readonly width: Float32Array;
}

/** Places the bars. A subtree that is too narrow to get its own pixel is skipped entirely. */
export function layOut(tree: FrameTree, options: LayoutOptions): Layout {
  const { widthPx, focus } = options;
  const end = tree.end[focus]!;
  const [first, last, row] = [new Uint32Array(end), new Uint32Array(end), new Uint32Array(end)];
  const [x, width] = [new Float32Array(end), new Float32Array(end)];
  const pxPerUnit = widthPx / (weightOf(tree, focus) || 1);
  // Each array has one entry per row. `nextX` is where the row's next bar starts, `freeX` is the
  // first position not yet painted, and `subtreeEnd` is the first frame after the subtree of the
  // row's latest bar.
  const nextX = [0];
  const freeX: number[] = [];
  const subtreeEnd: number[] = [];
  let barCount = 0;
  let focusBar = 0;
  for (let frame = ROOT, depth = 0; frame < end;) {
    while (depth > 0 && frame >= subtreeEnd[depth - 1]!) depth--;
    const ancestorWidth = tree.end[frame]! > focus ? widthPx : 0;
    const barWidth = frame <= focus ? ancestorWidth : weightOf(tree, frame) * pxPerUnit;
    const barX = nextX[depth]!;
    nextX[depth] = barX + barWidth;
    if (barWidth <= 0 || (barWidth < MIN_BAR_PX && barX < (freeX[depth] ?? 0))) {
      frame = tree.end[frame]!;
      continue;
    }
    if (frame === focus) focusBar = barCount;
    first[barCount] = frame;
    subtreeEnd[depth] = tree.end[frame]!;
    last[barCount] = frame = chainEnd(tree, frame, options);
    row[barCount] = depth;
    x[barCount] = barX;
    width[barCount++] = barWidth;
    freeX[depth] = barX + (barWidth < MIN_BAR_PX ? 1 : barWidth);
    frame++;
    nextX[++depth] = barX;
  }
  return { tree, widthPx, barCount, rowCount: subtreeEnd.length, focusBar, first, last, row, x, width };
}

/** Returns the width to paint. The rest of the bar's width is the gap to its neighbor. */
export function paintedWidth(widthPx: number): number {
  if (widthPx > 3) return widthPx - 1;
  return widthPx > 1.5 ? widthPx - 0.5 : Math.max(1, widthPx);
}

export function barAt(layout: Layout, { xPx, row }: { xPx: number; row: number }): number | undefined {
  for (let bar = layout.barCount - 1; bar >= 0; bar--) {
    if (layout.row[bar] !== row || layout.x[bar]! > xPx) continue;
    return xPx < layout.x[bar]! + Math.max(1, layout.width[bar]!) ? bar : undefined;
  }
  return undefined;
}

/** Returns the bar that shows `frame`, if the frame is visible. */
export function barOf(layout: Layout, frame: number): number | undefined {
  const bar = layout.last.findIndex((last) => last >= frame);
  return bar >= 0 && layout.first[bar]! <= frame ? bar : undefined;
}

/** Tells whether any frame of a bar has a name index that passes `test`. */
export function barHasName(layout: Layout, bar: number, test: (nameIndex: number) => boolean): boolean {
  for (let frame = layout.first[bar]!; frame <= layout.last[bar]!; frame++) {
    if (test(layout.tree.name[frame]!)) return true;
  }
  return false;
}

/** Returns the widest bar at or below the focus that has a name index that passes `test`. */
export function widestBar(layout: Layout, test: (nameIndex: number) => boolean): number | undefined {
  let widest: number | undefined;
  for (let bar = layout.focusBar; bar < layout.barCount; bar++) {
    const isWider = widest === undefined || layout.width[bar]! > layout.width[widest]!;
    if (isWider && barHasName(layout, bar, test)) widest = bar;
  }
  return widest;
}

export type Direction = "parent" | "child" | "left" | "right";

/** Returns the bar that an arrow key leads to. At the edge of the graph, that is `bar` itself. */
export function neighborOf(layout: Layout, bar: number, direction: Direction): number {
  const { tree, row } = layout;
  if (direction === "parent") return barOf(layout, tree.parent[layout.first[bar]!]!) ?? bar;
  if (direction === "child") {
    if (bar < layout.focusBar) return bar + 1;
    const child = largestOf(tree, childrenOf(tree, layout.last[bar]!));
    return child === undefined ? bar : (barOf(layout, child) ?? bar);
  }
  const step = direction === "left" ? -1 : 1;
  for (let next = bar + step; next > 0 && next < layout.barCount; next += step) {
    if (row[next] === row[bar]) return next;
  }
  return bar;
}

/** Returns the last frame of the chain that starts at `start`, or `start` if nothing folds. */
function chainEnd(tree: FrameTree, start: number, { focus, canFold }: LayoutOptions): number {
  const minWeight = weightOf(tree, start) * MIN_CHAIN_SHARE;
  let next = start;
  while (tree.isFoldable?.[next] && next !== focus && weightOf(tree, next) >= minWeight && canFold(next)) {
    if (next !== start && tree.entersPackage?.[next]) break;
    // A chain may have branches, but above the focus it must lead to the focus.
    if (start < focus && tree.end[next]! <= focus) break;
    next++;
  }
  return next - start < MIN_CHAIN_LENGTH ? start : next - 1;
}
