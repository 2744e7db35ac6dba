/** Returns the anchor that GitHub gives to the first heading with this text. */
export function slugOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/\]\([^)]*\)|[^\p{L}\p{N}_ -]/gu, "")
    .replaceAll(" ", "-");
}
