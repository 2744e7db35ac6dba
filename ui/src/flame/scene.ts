import { OTHER_NAME, parseFunctionName, type FunctionName, type Graph } from "@hearth/analysis";
import { isSamplingNoise } from "@hearth/analysis/estimate";
import { formatShare } from "@hearth/reports/text/numbers";

import { Store } from "../browser/store.ts";
import { diffFill, LIGHT, originFill, type Palette, type Rgb } from "./colors.ts";
import { isOther, ROOT, type FrameTree } from "./frame-tree.ts";
import { barHasName, type Layout } from "./layout.ts";

const MIN_LABELED_PX = 24;
const PADDING_PX = 5;
const SHARE_WIDTH_PX = 64;
const MIN_LABELED_SHARE = 0.02;
/** In a comparison, a frame stays gray if it changed by at most this share of side A's total. */
const MIN_COLORED_CHANGE = 0.01;
const FADED_OPACITY = 0.28;
const ANCESTOR_OPACITY = 0.55;

/** Everything that decides how a flame graph looks. The canvas and the exports both draw scenes. */
export interface Scene {
  readonly layout: Layout;
  readonly styles: FunctionStyles;
  readonly palette: Palette;
  readonly rowHeightPx: number;
  /**
   * True for a graph of callers, which is drawn from the bottom up. Its root is not drawn, because
   * the graph of callees directly below starts with the same function.
   */
  readonly growsUp: boolean;
  readonly rootLabel: string;
  /** The value that counts as 100%. */
  readonly rootTotal: number;
  /** Tests whether the function with this name index matches the search. Other functions fade. */
  readonly isMatch: ((nameIndex: number) => boolean) | undefined;
  /** Tests whether the function with this name index is hovered in a list. Other functions fade. */
  readonly isHovered: ((nameIndex: number) => boolean) | undefined;
}

export interface Label {
  readonly text: string;
  readonly xPx: number;
  readonly color: Rgb;
  readonly opacity: number;
}

/** The scenes of the flame graphs on the page. Image exports draw these. */
export const visibleScenes = new Set<Scene>();

/** The function under the pointer in a list. Flame graphs fade all other functions. */
export const hoveredInList = new Store<string | undefined>(undefined);

/** The function under the pointer in a flame graph. Lists highlight its rows. */
export const hoveredInGraph = new Store<string | undefined>(undefined);

/** Returns the width of a text in pixels. */
export type Measure = (text: string) => number;

const MIN_PREFIX_LENGTH = 3;

export function sceneHeightPx({ layout, growsUp, rowHeightPx }: Scene): number {
  return (layout.rowCount - Number(growsUp)) * rowHeightPx;
}

/**
 * Converts a row (counted from the root) to a line (counted from the top of the graph). The two
 * differ only if the graph grows upwards. The function is its own inverse.
 */
export function lineOf({ layout, growsUp }: Scene, row: number): number {
  return growsUp ? layout.rowCount - 1 - row : row;
}

export function barTopPx(scene: Scene, bar: number): number {
  return lineOf(scene, scene.layout.row[bar]!) * scene.rowHeightPx;
}

export function isOtherBar({ layout }: Scene, bar: number): boolean {
  return isOther(layout.tree, layout.first[bar]!);
}

export function barFill(scene: Scene, bar: number): Rgb {
  const { layout, palette } = scene;
  // In a comparison, gray means "unchanged", so a root that is a function needs its color too.
  const isComparedFunction = layout.tree.baseline !== undefined && layout.tree.name[ROOT]! > OTHER_NAME;
  if (bar === ROOT && !isComparedFunction) return palette.neutral;
  if (isOtherBar(scene, bar)) return palette.other;
  if (matchesSearch(scene, bar)) return palette.match;
  if (layout.tree.baseline) return diffFill(heatOf(layout.tree, layout.first[bar]!), palette);
  return scene.styles.fill(layout.tree.name[layout.last[bar]!]!);
}

export function barOpacity(scene: Scene, bar: number): number {
  if (isFaded(scene, bar)) return FADED_OPACITY;
  return bar < scene.layout.focusBar && !matchesSearch(scene, bar) ? ANCESTOR_OPACITY : 1;
}

export function hasLabel({ layout }: Scene, bar: number): boolean {
  return layout.width[bar]! >= MIN_LABELED_PX;
}

/** Returns the name of a bar and, if there is room, its share at the right end. */
export function barLabels(scene: Scene, bar: number, measure: Measure): Label[] {
  const xPx = scene.layout.x[bar]! + PADDING_PX;
  const availablePx = scene.layout.width[bar]! - 2 * PADDING_PX;
  const text = fitText(labelsOf(scene, bar), availablePx, measure);
  if (text === "") return [];
  const name = { text, xPx, color: textColor(scene, bar), opacity: isFaded(scene, bar) ? 0.55 : 1 };
  const share = bar !== ROOT && availablePx - measure(text) > SHARE_WIDTH_PX ? shareText(scene, bar) : "";
  if (share === "") return [name];
  return [
    name,
    { ...name, text: share, xPx: xPx + availablePx - measure(share), opacity: name.opacity * 0.85 },
  ];
}

/**
 * Rates the change of a frame from -1 to 1, relative to the frame's own size. Rating the absolute
 * change would color all ancestors as strongly as the frame that caused the change.
 */
export function heatOf({ total, baseline, samplingInterval }: FrameTree, frame: number): number {
  if (!baseline || isSamplingNoise(baseline.total[frame]!, total[frame]!, samplingInterval)) return 0;
  const change = total[frame]! - baseline.total[frame]!;
  if (Math.abs(change) <= MIN_COLORED_CHANGE * baseline.total[ROOT]!) return 0;
  const relative = Math.abs(change) / Math.max(total[frame]!, baseline.total[frame]!);
  return Math.sign(change) * Math.max(0.12, relative ** 0.8);
}

/**
 * Caches the parsed name and the color of each function in a graph. Both are computed on first use,
 * because many functions are too narrow to ever be drawn.
 */
export class FunctionStyles {
  readonly #graph: Pick<Graph, "names" | "owners">;
  readonly #palette: Palette;
  readonly #parsed = new Map<number, FunctionName>();
  /** The fill for each name index. 0 means "not computed yet"; no real fill is black. */
  readonly #fills: Int32Array;

  constructor(graph: Pick<Graph, "names" | "owners">, palette: Palette) {
    this.#graph = graph;
    this.#palette = palette;
    this.#fills = new Int32Array(graph.names.length);
  }

  describe(nameIndex: number): FunctionName {
    let parsed = this.#parsed.get(nameIndex);
    if (!parsed) this.#parsed.set(nameIndex, (parsed = parseFunctionName(this.#graph.names[nameIndex]!)));
    return parsed;
  }

  fill(nameIndex: number): Rgb {
    return (this.#fills[nameIndex] ||= originFill(
      this.#graph.owners[nameIndex]!,
      this.describe(nameIndex).package,
      this.#palette,
    ));
  }
}

function matchesSearch({ layout, isMatch }: Scene, bar: number): boolean {
  return isMatch !== undefined && bar !== ROOT && barHasName(layout, bar, isMatch);
}

function isFaded({ layout, isHovered, isMatch }: Scene, bar: number): boolean {
  const standsOut = isHovered ?? isMatch;
  return standsOut !== undefined && bar !== ROOT && !barHasName(layout, bar, standsOut);
}

function textColor(scene: Scene, bar: number): Rgb {
  if (matchesSearch(scene, bar) && !isFaded(scene, bar)) return LIGHT.foreground;
  return bar < scene.layout.focusBar || isOtherBar(scene, bar)
    ? scene.palette.mutedText
    : scene.palette.foreground;
}

function labelsOf(scene: Scene, bar: number): readonly string[] {
  if (bar === ROOT) return [scene.rootLabel];
  if (isOtherBar(scene, bar)) return ["other"];
  const { layout, styles } = scene;
  const [first, last] = [layout.first[bar]!, layout.last[bar]!];
  const forms = (frame: number): readonly string[] => styles.describe(layout.tree.name[frame]!).forms;
  return first === last
    ? forms(first)
    : chainLabels({ first: forms(first), last: forms(last) }, last - first + 1);
}

function shareText({ layout, rootTotal }: Scene, bar: number): string {
  const { tree } = layout;
  const frame = layout.first[bar]!;
  const share = tree.total[frame]! / rootTotal;
  if (!tree.baseline) return share > MIN_LABELED_SHARE ? formatShare(share) : "";
  // A factor shows where the change is strongest. A percentage could be confused with the overall
  // change that the page states.
  const factor = Number((tree.total[frame]! / tree.baseline.total[frame]!).toPrecision(2));
  if (heatOf(tree, frame) === 0 || factor === 1) return "";
  return factor === Infinity ? "new" : factor === 0 ? "gone" : `${factor}×`;
}

/**
 * Returns the first of `forms` (spellings of a name, from longest to shortest) that fits. If none
 * does, returns the beginning of the last form, or nothing when that would be too short to read.
 */
function fitText(forms: readonly string[], availablePx: number, measure: Measure): string {
  const fitting = forms.find((form) => measure(form) <= availablePx);
  if (fitting !== undefined) return fitting;
  let prefix = "";
  let usedPx = measure("…");
  for (const character of forms.at(-1) ?? "") {
    usedPx += measure(character);
    if (usedPx > availablePx) break;
    prefix += character;
  }
  return prefix.length < MIN_PREFIX_LENGTH ? "" : `${prefix}…`;
}

/** Returns the possible labels of a folded chain (see `Layout.first`), from longest to shortest. */
function chainLabels(ends: { first: readonly string[]; last: readonly string[] }, length: number): string[] {
  const [first, last] = [ends.first, ends.last].map((forms) => forms.at(forms.length > 2 ? 2 : -1));
  const [longFirst, longLast] = [ends.first, ends.last].map((forms) => forms[1] ?? forms[0]);
  return [
    `${longFirst}  ··· ${length - 2} more ···  ${longLast}`,
    `${first}  ··· ${length - 2} more ···  ${last}`,
    `${first} ··· ${last}`,
    `${first} ··· ${length - 1} more`,
    `${ends.first.at(-1)} ···`,
  ];
}
