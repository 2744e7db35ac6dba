// Runs in the browser, and times the layout and painting of generated flame graphs.
import { analyzeProfile } from "@hearth/analysis";
import { CallTreeBuilder } from "@hearth/analysis/testing";

import { LIGHT } from "../../../ui/src/flame/colors.ts";
import { frameTree, ROOT, type FrameTree } from "../../../ui/src/flame/frame-tree.ts";
import { layOut } from "../../../ui/src/flame/layout.ts";
import { FONT, paint } from "../../../ui/src/flame/paint.ts";
import { FunctionStyles } from "../../../ui/src/flame/scene.ts";

const ROWS = 45;
const RUNS = 41;

/** Lays out and paints a 1440 by 900 pixel graph `RUNS` times. Returns each run's time in ms. */
export async function timePaints(frameCount: number): Promise<number[]> {
  await document.fonts.load(FONT);
  const tree = generateTree(frameCount);
  const look = { styles: new FunctionStyles(tree, LIGHT), palette: LIGHT, rowHeightPx: 20, growsUp: false };
  const content = {
    rootLabel: "All",
    rootTotal: tree.total[ROOT]!,
    isMatch: undefined,
    isHovered: undefined,
  };
  const canvas = document.createElement("canvas");
  const times: number[] = [];
  for (let run = 0; run < RUNS; run++) {
    await new Promise(requestAnimationFrame);
    const startMs = performance.now();
    const layout = layOut(tree, { widthPx: 1440, focus: ROOT, canFold: () => false });
    paint(canvas, { ...look, ...content, layout }, { firstLine: 0, lineCount: ROWS, pixelRatio: 1 });
    // Reading a pixel makes the browser finish drawing.
    canvas.getContext("2d")!.getImageData(0, 0, 1, 1);
    times.push(performance.now() - startMs);
  }
  return times;
}

/** Each stack reaches the bottom row, and branches off the previous one at some depth. */
function generateTree(frameCount: number): FrameTree {
  const builder = new CallTreeBuilder();
  const path = [ROOT];
  for (let stack = 0, count = 0; count < frameCount; stack++) {
    const evenlySpread = (stack * 0.618_034) % 1;
    path.length = 1 + Math.floor(evenlySpread ** 0.4 * (ROWS - 1));
    for (; path.length < ROWS; count++)
      path.push(
        builder.child(path.at(-1)!, `example.com/app/package${count % 50}.(*Type).method${count % 5000}`),
      );
    builder.addSelf(path.at(-1)!, 1 + (stack % 7));
  }
  return frameTree(analyzeProfile(builder.build(), {}).graph!);
}
