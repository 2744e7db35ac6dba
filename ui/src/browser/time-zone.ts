import { setUtc } from "@hearth/reports/text/times";

import { readPreference, writePreference } from "./preferences.ts";
import { Store } from "./store.ts";

/** Whether times are shown in UTC instead of the browser's time zone. */
export const showsUtc = new Store(false);

/** Applies the time zone that the user chose earlier. */
export function startTimeZone(): void {
  chooseUtc(readPreference("zone") === "utc");
}

export function chooseUtc(isUtc: boolean): void {
  setUtc(isUtc);
  writePreference("zone", isUtc ? "utc" : "local");
  showsUtc.set(isUtc);
}
