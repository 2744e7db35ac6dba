import type { Labels } from "@hearth/labels";

/**
 * Returns a unique string for each label set. Comparing these strings gives the same order as
 * comparing the UTF-8 bytes of the names and values, pair by pair.
 */
export function seriesKey(labels: Labels): string {
  let text = "";
  for (const { name, value } of labels) text += `${name}\u0000${value}\u0000`;
  // Turn each UTF-8 byte into one Latin-1 character, so that JavaScript's string comparison orders
  // the keys bytewise.
  return Buffer.from(text, "utf8").toString("latin1");
}
