/**
 * Colors are chosen in OKLCH, where equal lightness gives equal contrast with text. They are
 * converted to sRGB here, because bars are written as pixels and many SVG viewers lack `oklch()`.
 */
import type { Origin } from "@hearth/analysis";

import { hashText } from "./hash.ts";

/** A color as 0xRRGGBB. */
export type Rgb = number;

const OWN_HUES = [72, 58, 86, 65];
const LIBRARY_HUES = [232, 262, 205, 290, 178, 248];
const DIFF_STEPS = 32;

export interface Palette {
  readonly isDark: boolean;
  readonly background: Rgb;
  readonly foreground: Rgb;
  readonly mutedText: Rgb;
  /** The fill of the root, and of frames that did not change. */
  readonly neutral: Rgb;
  /** The fill of frames that match the search. */
  readonly match: Rgb;
  /** The fill of the "other" bar, which stands for small frames that were left out. */
  readonly other: Rgb;
  readonly hatching: Rgb;
  /** Fills from "much less" to "much more". */
  readonly diff: readonly Rgb[];
}

export const LIGHT: Palette = {
  isDark: false,
  background: 0xffffff,
  foreground: 0x171c1d,
  mutedText: 0x4a5456,
  neutral: oklch(0.925, 0.004, 220),
  match: oklch(0.89, 0.17, 97),
  other: 0xf3f4f4,
  hatching: 0xc9cfcf,
  diff: diffScale((size, isMore) => oklch(0.93 - 0.2 * size, 0.015 + 0.135 * size, isMore ? 48 : 240)),
};

export const DARK: Palette = {
  isDark: true,
  background: 0x14181a,
  foreground: 0xe8ecec,
  mutedText: 0xc9cfcf,
  neutral: oklch(0.32, 0.006, 220),
  match: oklch(0.8, 0.14, 92),
  other: 0x202526,
  hatching: 0x414a4d,
  diff: diffScale((size, isMore) => oklch(0.34 + 0.165 * size, 0.03 + 0.115 * size, isMore ? 42 : 245)),
};

/**
 * Returns a warm color for the user's own code, a cool color for libraries, and gray for the rest.
 * A hash of the package name picks the shade.
 */
export function originFill(origin: Origin, packageName: string, { isDark }: Palette): Rgb {
  const hash = hashText(packageName);
  const step = ((hash >>> 8) % 3) * 0.018;
  if (origin === "own") return oklch(isDark ? 0.485 - step : 0.845 + step, 0.088, OWN_HUES[hash % 4]!);
  if (origin === "library") return oklch(isDark ? 0.43 - step : 0.865 + step, 0.05, LIBRARY_HUES[hash % 6]!);
  if (origin === "standard") return oklch(isDark ? 0.41 - step : 0.898 + step / 2, 0.013, 220);
  return oklch(isDark ? 0.295 : 0.855, 0.005, 220);
}

/** @param heat - from -1 (the frame is gone in B) to 1 (the frame is new in B). */
export function diffFill(heat: number, palette: Palette): Rgb {
  return heat === 0 ? palette.neutral : palette.diff[Math.round((heat + 1) * DIFF_STEPS)]!;
}

/** Returns the color that results from painting `color` over `background`. */
export function blend(color: Rgb, background: Rgb, opacity: number): Rgb {
  if (opacity === 1) return color;
  let result = 0;
  for (let shift = 0; shift < 24; shift += 8) {
    const [above, below] = [(color >> shift) & 0xff, (background >> shift) & 0xff];
    result |= Math.round(below + (above - below) * opacity) << shift;
  }
  return result;
}

export function hexColor(color: Rgb): string {
  return `#${color.toString(16).padStart(6, "0")}`;
}

function diffScale(fill: (size: number, isMore: boolean) => Rgb): Rgb[] {
  return Array.from({ length: 2 * DIFF_STEPS + 1 }, (_, i) =>
    fill(Math.abs(i / DIFF_STEPS - 1), i > DIFF_STEPS),
  );
}

/** Source of the matrices: Ottosson, "A perceptual color space for image processing" (2020). */
function oklch(lightness: number, chroma: number, hueDegrees: number): Rgb {
  const a = chroma * Math.cos((hueDegrees * Math.PI) / 180);
  const b = chroma * Math.sin((hueDegrees * Math.PI) / 180);
  const l = (lightness + 0.3963 * a + 0.2158 * b) ** 3;
  const m = (lightness - 0.1056 * a - 0.0639 * b) ** 3;
  const s = (lightness - 0.0895 * a - 1.2915 * b) ** 3;
  const red = srgbByte(4.0767 * l - 3.3077 * m + 0.231 * s);
  const green = srgbByte(-1.2684 * l + 2.6098 * m - 0.3413 * s);
  const blue = srgbByte(-0.0042 * l - 0.7034 * m + 1.7076 * s);
  return (red << 16) | (green << 8) | blue;
}

function srgbByte(linear: number): number {
  const encoded = linear <= 0.0031308 ? 12.92 * linear : 1.055 * linear ** (1 / 2.4) - 0.055;
  return Math.round(255 * Math.min(1, Math.max(0, encoded)));
}
