import { describeEstimate, leastPrecise } from "@hearth/reports/text/estimates";

import { visibleCalls } from "../api/use-query.ts";
import { layOutCaption } from "./caption.ts";
import { hexColor } from "./colors.ts";
import { paint, scratchContext, selectFont } from "./paint.ts";
import { type Scene, sceneHeightPx } from "./scene.ts";
import { svgDocument } from "./svg.ts";
import { visibleScenes } from "./visible-scenes.ts";

/** Browsers reject much taller canvases, so a very deep graph gets a lower resolution. */
const MAX_PNG_HEIGHT_PX = 16_000;

/**
 * Draws all rows of the flame graph on the page, with its current focus, search and theme.
 *
 * @param title - one or more lines of text that go above the graph.
 */
export async function flameGraphImage(format: "png" | "svg", title: string): Promise<Blob> {
  const [top, ...rest] = [...visibleScenes].sort((a, b) => Number(b.growsUp) - Number(a.growsUp));
  if (!top) throw new Error("There is no flame graph on this page to export.");
  const estimate = leastPrecise(visibleCalls.value.flat().flatMap((call) => call.estimate ?? []));
  const caption = estimate ? `${title}\n${describeEstimate(estimate)}` : title;
  if (format === "png") return png([top, ...rest], caption);
  const measure = selectFont(scratchContext({ width: 1, height: 1 }));
  return new Blob([svgDocument([top, ...rest], caption, measure)], { type: "image/svg+xml" });
}

async function png(scenes: readonly [Scene, ...Scene[]], title: string): Promise<Blob> {
  const caption = layOutCaption(title);
  const heightPx = scenes.reduce((sum, scene) => sum + sceneHeightPx(scene), caption.heightPx);
  const pixelRatio = Math.min(2, MAX_PNG_HEIGHT_PX / heightPx);
  const image = scratchContext({
    width: scenes[0].layout.widthPx * pixelRatio,
    height: heightPx * pixelRatio,
  });
  image.fillStyle = hexColor(scenes[0].palette.background);
  image.fillRect(0, 0, image.canvas.width, image.canvas.height);
  image.save();
  image.scale(pixelRatio, pixelRatio);
  selectFont(image);
  image.fillStyle = hexColor(scenes[0].palette.foreground);
  for (const { text, xPx, yPx } of caption.lines) image.fillText(text, xPx, yPx, scenes[0].layout.widthPx);
  image.restore();
  image.translate(0, Math.round(caption.heightPx * pixelRatio));
  const part = document.createElement("canvas");
  for (const scene of scenes.filter((candidate) => sceneHeightPx(candidate) > 0)) {
    paint(part, scene, { firstLine: 0, lineCount: sceneHeightPx(scene) / scene.rowHeightPx, pixelRatio });
    image.drawImage(part, 0, 0);
    image.translate(0, part.height);
  }
  const blob = await new Promise<Blob | null>((resolve) => image.canvas.toBlob(resolve));
  if (!blob) throw new Error("The flame graph is too large for a PNG. Export it as SVG instead.");
  return blob;
}
