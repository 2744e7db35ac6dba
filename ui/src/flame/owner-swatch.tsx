import type { Owner } from "@hearth/analysis";
import type { VNode } from "preact";

import { useTheme } from "../browser/theme.ts";
import { DARK, hexColor, LIGHT, ownerFill, type Palette } from "./colors.ts";

export const OWNER_NAMES: Readonly<Record<Owner, { long: string; short: string }>> = {
  own: { long: "Your code", short: "Yours" },
  library: { long: "Libraries", short: "Libraries" },
  standard: { long: "Standard library", short: "Standard" },
  runtime: { long: "Runtime and kernel", short: "Runtime" },
};

export function usePalette(): Palette {
  return useTheme() === "dark" ? DARK : LIGHT;
}

export function OwnerSwatch({ owner, packageName = "" }: { owner: Owner; packageName?: string }): VNode {
  return <i class="swatch" style={{ background: hexColor(ownerFill(owner, packageName, usePalette())) }} />;
}
