import { parseTime } from "@hearth/wording/time-range";

/** Turns a Unix time into a local date and time that is easy to edit. Other text is unchanged. */
export function editableTime(text: string): string {
  const date = new Date(/^\d+$/u.test(text) ? parseTime(text, 0) : NaN);
  if (Number.isNaN(date.getTime())) return text;
  const local = new Date(date.getTime() - date.getTimezoneOffset() * 60_000);
  return local.toISOString().slice(0, 19).replace("T", " ").replace(/:00$/u, "");
}

/** Turns a local time into a Unix time, so that a URL means the same in every time zone. */
export function portableTime(text: string, nowMs: number): string {
  return text.startsWith("now") ? text : String(parseTime(text, nowMs));
}
