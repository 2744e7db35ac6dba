type Preference = "theme" | "tenant" | "zone";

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
