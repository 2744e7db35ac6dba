const PRINTED_CHARACTERS = 300;

/**
 * Describes the first difference between two JSON values. Keys are visited in the order in which
 * they appear in `wanted`, followed by any extra keys in `got`.
 *
 * @returns undefined if the values are equal.
 */
export function firstDifference(wanted: unknown, got: unknown, path = ""): string | undefined {
  if (JSON.stringify(wanted) === JSON.stringify(got)) return undefined;
  if (isParent(wanted) && isParent(got) && Array.isArray(wanted) === Array.isArray(got)) {
    for (const key of new Set([...Object.keys(wanted), ...Object.keys(got)])) {
      const inside = path === "" ? key : `${path}.${key}`;
      const difference = firstDifference(wanted[key], got[key], inside);
      if (difference !== undefined) return difference;
    }
  }
  return `${path}: wanted ${print(wanted)}, got ${print(got)}`;
}

function isParent(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}

function print(value: unknown): string {
  return value === undefined ? "nothing" : JSON.stringify(value).slice(0, PRINTED_CHARACTERS);
}
