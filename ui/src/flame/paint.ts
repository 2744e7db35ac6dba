/**
 * Paints a scene on a canvas. One `fillRect` per bar is too slow without a GPU, because a screen
 * holds tens of thousands of bars. Each row is therefore written as a single line of pixels, and
 * the browser stretches that line to the height of the row. The lines are opaque, with the page's
 * color mixed in, because stretching transparent pixels takes over twice as long.
 */
import { blend, hexColor, type Palette, type Rgb } from "./colors.ts";
import { paintedWidth } from "./layout.ts";
import {
  barFill,
  barLabels,
  barOpacity,
  barTopPx,
  hasLabel,
  isOtherBar,
  lineOf,
  type Measure,
  type Scene,
} from "./scene.ts";

export const FONT_FAMILY = "Archivo, system-ui, sans-serif";
export const FONT = `500 semi-condensed 12px ${FONT_FAMILY}`;
export const HATCH_PERIOD_PX = 6;
/** The distance from the middle of a row down to the baseline of its text. */
export const BASELINE_OFFSET_PX = 4;
const MIN_HATCHED_PX = 3;

const characterWidthsPx: number[] = [];

/** The part of a scene to paint. A line is a row of bars, counted from the top (see `lineOf`). */
export interface Viewport {
  readonly firstLine: number;
  readonly lineCount: number;
  readonly pixelRatio: number;
}

/** Resizes the canvas to the viewport and paints on it. */
export function paint(canvas: HTMLCanvasElement, scene: Scene, viewport: Viewport): void {
  const { firstLine, lineCount, pixelRatio } = viewport;
  canvas.width = Math.round(scene.layout.widthPx * pixelRatio);
  canvas.height = Math.round(lineCount * scene.rowHeightPx * pixelRatio);
  const context = canvas.getContext("2d");
  if (!context || canvas.width === 0 || canvas.height === 0) return;
  const bars = visibleBars(scene, viewport);
  paintBars(context, scene, bars, viewport);
  context.scale(pixelRatio, pixelRatio);
  context.translate(0, -firstLine * scene.rowHeightPx);
  const wideBars = widerThan(MIN_HATCHED_PX, scene, bars);
  paintHatching(
    context,
    scene,
    wideBars.filter((bar) => isOtherBar(scene, bar)),
  );
  paintLabels(context, scene, wideBars);
}

/**
 * Selects the graph's font and returns a function that measures text in it. Adding up the widths
 * of characters is much faster than `measureText`, and is exact because kerning is off.
 */
export function selectFont(context: CanvasRenderingContext2D): Measure {
  context.font = FONT;
  context.fontStretch = "semi-condensed";
  context.fontKerning = "none";
  // Widths that were measured with a fallback font must not be kept.
  const widths = document.fonts.check(FONT) ? characterWidthsPx : [];
  return (text) => {
    let widthPx = 0;
    for (let i = 0; i < text.length; i++) {
      widthPx += widths[text.charCodeAt(i)] ??= context.measureText(text[i]!).width;
    }
    return widthPx;
  };
}

/**
 * Prepares the graph's font. The first text on a canvas takes tens of milliseconds, so we spend
 * that time while the page is still waiting for its data.
 */
export async function warmUpFont(): Promise<void> {
  await document.fonts.load(FONT);
  const printable = String.fromCharCode(...Array.from({ length: 95 }, (_, index) => 32 + index));
  const context = scratchContext({ width: 1, height: 1 });
  selectFont(context)(printable);
  context.fillText(printable, 0, 0);
}

/** Returns the context of a new canvas that is not part of the page. */
export function scratchContext(
  size: { width: number; height: number },
  settings?: CanvasRenderingContext2DSettings,
): CanvasRenderingContext2D {
  const context = Object.assign(document.createElement("canvas"), size).getContext("2d", settings);
  if (!context) throw new Error("the browser could not create a canvas");
  return context;
}

function visibleBars(scene: Scene, { firstLine, lineCount }: Viewport): Uint32Array {
  const bars = new Uint32Array(scene.layout.barCount);
  let count = 0;
  for (let bar = 0; bar < scene.layout.barCount; bar++) {
    const line = lineOf(scene, scene.layout.row[bar]!) - firstLine;
    if (line >= 0 && line < lineCount) bars[count++] = bar;
  }
  return bars.subarray(0, count);
}

function widerThan(minPx: number, { layout: { width } }: Scene, bars: Uint32Array): number[] {
  const wide = [];
  for (let i = 0, count = bars.length; i < count; i++) if (width[bars[i]!]! >= minPx) wide.push(bars[i]!);
  return wide;
}

function paintBars(
  context: CanvasRenderingContext2D,
  scene: Scene,
  bars: Uint32Array,
  viewport: Viewport,
): void {
  const { width, height } = context.canvas;
  const lines = scratchContext({ width, height: viewport.lineCount }, { alpha: false });
  const image = lines.createImageData(width, viewport.lineCount);
  writePixels(image, scene, bars, viewport);
  lines.putImageData(image, 0, 0);
  context.imageSmoothingEnabled = false;
  context.drawImage(lines.canvas, 0, 0, width, height);
  const gap = Math.max(1, Math.round(viewport.pixelRatio));
  for (let line = 1; line <= viewport.lineCount; line++) {
    context.clearRect(0, Math.round((line * height) / viewport.lineCount) - gap, width, gap);
  }
}

function writePixels(image: ImageData, scene: Scene, bars: Uint32Array, viewport: Viewport): void {
  const { x, width, row } = scene.layout;
  const { firstLine, pixelRatio } = viewport;
  const { background } = scene.palette;
  const pixels = new Int32Array(image.data.buffer).fill(opaquePixel(background));
  const lineLength = image.width;
  for (let i = 0, count = bars.length; i < count; i++) {
    const bar = bars[i]!;
    const pixel = opaquePixel(blend(barFill(scene, bar), background, barOpacity(scene, bar)));
    const lineStart = (lineOf(scene, row[bar]!) - firstLine) * lineLength;
    const end = Math.min(lineLength, Math.round((x[bar]! + paintedWidth(width[bar]!)) * pixelRatio));
    for (let at = Math.round(x[bar]! * pixelRatio); at < end; at++) pixels[lineStart + at] = pixel;
  }
}

/** Returns the bytes red, green, blue and alpha as one word. All browsers are little-endian. */
function opaquePixel(color: Rgb): number {
  return (0xff << 24) | ((color & 0xff) << 16) | (color & 0xff00) | (color >> 16);
}

function paintHatching(context: CanvasRenderingContext2D, scene: Scene, bars: readonly number[]): void {
  if (bars.length === 0) return;
  const { x, width } = scene.layout;
  context.fillStyle = context.createPattern(hatchTile(scene.palette), "repeat") ?? "transparent";
  for (const bar of bars) {
    context.globalAlpha = barOpacity(scene, bar);
    context.fillRect(x[bar]!, barTopPx(scene, bar), paintedWidth(width[bar]!), scene.rowHeightPx - 1);
  }
}

function hatchTile(palette: Palette): HTMLCanvasElement {
  const tile = scratchContext({ width: HATCH_PERIOD_PX, height: HATCH_PERIOD_PX });
  tile.fillStyle = hexColor(palette.hatching);
  for (let i = 0; i < HATCH_PERIOD_PX; i++) tile.fillRect(i, HATCH_PERIOD_PX - 1 - i, 1, 1);
  return tile.canvas;
}

function paintLabels(context: CanvasRenderingContext2D, scene: Scene, bars: readonly number[]): void {
  const measure = selectFont(context);
  let currentColor: number | undefined;
  for (const bar of bars) {
    if (!hasLabel(scene, bar)) continue;
    for (const { text, xPx, color, opacity } of barLabels(scene, bar, measure)) {
      if (color !== currentColor) context.fillStyle = hexColor((currentColor = color));
      context.globalAlpha = opacity;
      context.fillText(
        text,
        Math.round(xPx),
        barTopPx(scene, bar) + scene.rowHeightPx / 2 + BASELINE_OFFSET_PX,
      );
    }
  }
}
