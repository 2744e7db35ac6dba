import { formatShare } from "@hearth/reports/text/numbers";

import type { Measure } from "./bar-text.ts";
import { layOutCaption } from "./caption.ts";
import { hexColor } from "./colors.ts";
import { nameOf, ROOT } from "./frame-tree.ts";
import { paintedWidth } from "./layout.ts";
import { BASELINE_OFFSET_PX, FONT_FAMILY, HATCH_PERIOD_PX } from "./paint.ts";
import {
  barFill,
  barLabels,
  barOpacity,
  barTopPx,
  hasLabel,
  isOtherBar,
  type Scene,
  sceneHeightPx,
} from "./scene.ts";

/** Draws scenes below each other as one SVG document, with a title above them. */
export function svgDocument(scenes: readonly [Scene, ...Scene[]], title: string, measure: Measure): string {
  const { palette, layout } = scenes[0];
  const bars = [];
  const caption = layOutCaption(title);
  const texts = caption.lines.map(
    ({ text, xPx, yPx }) =>
      `<text x="${xPx}" y="${yPx}" fill="${hexColor(palette.foreground)}">${escapeXml(text)}</text>`,
  );
  let { heightPx } = caption;
  for (const scene of scenes) {
    for (let bar = Number(scene.growsUp); bar < scene.layout.barCount; bar++) {
      bars.push(barElement(scene, bar, heightPx + barTopPx(scene, bar), measure));
    }
    heightPx += sceneHeightPx(scene);
  }
  const period = HATCH_PERIOD_PX;
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${layout.widthPx} ${heightPx}"
 width="${layout.widthPx}" height="${heightPx}" font-family="${FONT_FAMILY}" font-size="12">
<pattern id="other" width="${period}" height="${period}" patternUnits="userSpaceOnUse">
<path d="M0 ${period}L${period} 0" stroke="${hexColor(palette.hatching)}"/></pattern>
<rect width="100%" height="100%" fill="${hexColor(palette.background)}"/>
${[...texts, ...bars].join("\n")}
</svg>
`;
}

function barElement(scene: Scene, bar: number, topPx: number, measure: Measure): string {
  const { layout, rowHeightPx } = scene;
  const frame = layout.first[bar]!;
  const share = formatShare(layout.tree.total[frame]! / scene.rootTotal);
  const title = bar === ROOT ? scene.rootLabel : `${nameOf(layout.tree, frame)} (${share})`;
  const fill = isOtherBar(scene, bar) ? "url(#other)" : hexColor(barFill(scene, bar));
  const rect =
    `<rect x="${layout.x[bar]!.toFixed(1)}" y="${topPx}" width="${paintedWidth(layout.width[bar]!).toFixed(1)}"` +
    ` height="${rowHeightPx - 1}" fill="${fill}" opacity="${barOpacity(scene, bar)}"/>`;
  // The SVG viewer may lack our font. `textLength` keeps the text inside its bar in any font.
  const texts = (hasLabel(scene, bar) ? barLabels(scene, bar, measure) : []).map(
    ({ text, xPx, color, opacity }) =>
      `<text x="${xPx.toFixed(1)}" y="${topPx + rowHeightPx / 2 + BASELINE_OFFSET_PX}" fill="${hexColor(color)}"` +
      ` opacity="${opacity}" textLength="${measure(text).toFixed(1)}" lengthAdjust="spacingAndGlyphs">` +
      `${escapeXml(text)}</text>`,
  );
  return `<g><title>${escapeXml(title)}</title>${rect}${texts.join("")}</g>`;
}

/** Escapes markup, and replaces the characters that XML forbids even when they are escaped. */
function escapeXml(text: string): string {
  return text
    .replaceAll(/[\p{Cc}\p{Cs}\uFFFE\uFFFF]/gu, "\uFFFD")
    .replaceAll(/[<>&]/g, (character) => `&#${character.charCodeAt(0)};`);
}
