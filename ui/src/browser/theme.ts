import { readPreference, writePreference } from "./preferences.ts";
import { Store, useStore } from "./store.ts";

export type Theme = "light" | "dark";

const theme = new Store<Theme>("light");
const resolvedColors = new Map<string, string>();

/** Applies the theme that the user chose earlier, or otherwise follows the system's theme. */
export function startTheme(): void {
  const system = matchMedia("(prefers-color-scheme: dark)");
  const update = (): void => {
    const chosen = readPreference("theme");
    apply((chosen === undefined ? system.matches : chosen === "dark") ? "dark" : "light");
  };
  system.addEventListener("change", update);
  update();
}

export function useTheme(): Theme {
  return useStore(theme);
}

export function toggleTheme(): void {
  apply(theme.value === "dark" ? "light" : "dark");
  writePreference("theme", theme.value);
}

/**
 * Returns the color of a CSS variable such as `--ink` in the current theme. A canvas cannot use CSS
 * variables directly.
 */
export function cssColor(token: string): string {
  let color = resolvedColors.get(token);
  if (color === undefined) {
    const probe = document.head;
    probe.style.color = `var(${token})`;
    color = getComputedStyle(probe).color;
    resolvedColors.set(token, color);
  }
  return color;
}

function apply(next: Theme): void {
  document.documentElement.dataset["theme"] = next;
  resolvedColors.clear();
  theme.set(next);
}
