import { readPreference, writePreference } from "./preferences.ts";
import { Store, useStore } from "./store.ts";

export type Theme = "light" | "dark";

const theme = new Store<Theme>("light");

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

function apply(next: Theme): void {
  document.documentElement.dataset["theme"] = next;
  theme.set(next);
}
