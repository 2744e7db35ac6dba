import { setUtc } from "@hearth/reports/text/times";

import { Store, useStore } from "./store.ts";

type Preference = "theme" | "tenant" | "zone";

export type Theme = "light" | "dark";

const theme = new Store<Theme>("light");

/** Whether times are shown in UTC instead of the browser's time zone. */
export const showsUtc = new Store(false);

export function readPreference(name: Preference): string | undefined {
  try {
    return localStorage.getItem(`hearth:${name}`) ?? undefined;
  } catch {
    return undefined;
  }
}

export function writePreference(name: Preference, value: string): void {
  try {
    localStorage.setItem(`hearth:${name}`, value);
  } catch {
    // The browser blocks storage, so the choice lasts only until the page is closed.
  }
}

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

/** Applies the time zone that the user chose earlier. */
export function startTimeZone(): void {
  chooseUtc(readPreference("zone") === "utc");
}

export function chooseUtc(isUtc: boolean): void {
  setUtc(isUtc);
  writePreference("zone", isUtc ? "utc" : "local");
  showsUtc.set(isUtc);
}

function apply(next: Theme): void {
  document.documentElement.dataset["theme"] = next;
  theme.set(next);
}
