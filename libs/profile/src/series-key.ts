import type { Labels } from "@hearth/labels";

/**
 * Returns a string key that uniquely identifies a label set. Sorting by these keys is equivalent to
 * comparing the UTF-8 bytes of each label's name and value in turn.
 */
export function seriesKey(labels: Labels): string {
  let text = "";
  for (const { name, value } of labels) text += `${name}\u0000${value}\u0000`;
  if (Buffer.byteLength(text) === text.length) return text;
  // Turn each UTF-8 byte into one Latin-1 character, so that JavaScript's string comparison orders
  // the keys bytewise.
  return Buffer.from(text, "utf8").toString("latin1");
}
