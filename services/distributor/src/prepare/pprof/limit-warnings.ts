import { shorten } from "@hearth/errors";
import { OVERFLOW_VALUE } from "@hearth/labels/identity";

const MAX_NAMES = 5;

/** Returns a warning that names the sample labels with too many values, if there are any. */
export function limitWarnings(names: readonly string[]): string[] {
  if (names.length === 0) return [];
  const listed = names
    .toSorted()
    .slice(0, MAX_NAMES)
    .map((name) => shorten(name));
  return [
    `sample labels have too many values: ${listed.join(", ")}${names.length > MAX_NAMES ? " and more" : ""}; ` +
      `all but the heaviest were stored as ${OVERFLOW_VALUE} (-validation.max-sample-label-values)`,
  ];
}
