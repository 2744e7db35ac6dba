import type { Origin } from "@hearth/analysis";
import type { VNode } from "preact";

import { useTheme } from "../browser/preferences.ts";
import { DARK, hexColor, LIGHT, originFill, type Palette } from "./colors.ts";

export const ORIGIN_NAMES: Readonly<Record<Origin, string>> = {
  own: "Your code",
  library: "Libraries",
  standard: "Standard library",
  runtime: "Runtime and kernel",
};

export function usePalette(): Palette {
  return useTheme() === "dark" ? DARK : LIGHT;
}

export function OriginSwatch({ origin, packageName = "" }: { origin: Origin; packageName?: string }): VNode {
  return <i class="swatch" style={{ background: hexColor(originFill(origin, packageName, usePalette())) }} />;
}
