/** Returns the width of a text in pixels. */
export type Measure = (text: string) => number;

const MIN_PREFIX_LENGTH = 3;

/**
 * Returns the first of `forms` that fits. If none does, returns the beginning of the last form, or
 * nothing when that beginning would be too short to read.
 */
export function fitText(forms: readonly string[], availablePx: number, measure: Measure): string {
  const fitting = forms.find((form) => measure(form) <= availablePx);
  if (fitting !== undefined) return fitting;
  let prefix = "";
  let usedPx = measure("…");
  for (const character of forms.at(-1) ?? "") {
    usedPx += measure(character);
    if (usedPx > availablePx) break;
    prefix += character;
  }
  return prefix.length < MIN_PREFIX_LENGTH ? "" : `${prefix}…`;
}

/** Returns the possible labels of a folded chain (see `Layout.first`), from longest to shortest. */
export function chainLabels(
  ends: { first: readonly string[]; last: readonly string[] },
  length: number,
): string[] {
  const [first, last] = [ends.first, ends.last].map((forms) => forms.at(forms.length > 2 ? 2 : -1));
  const [longFirst, longLast] = [ends.first, ends.last].map((forms) => forms[1] ?? forms[0]);
  return [
    `${longFirst}  ··· ${length - 2} more ···  ${longLast}`,
    `${first}  ··· ${length - 2} more ···  ${last}`,
    `${first} ··· ${last}`,
    `${first} ··· ${length - 1} more`,
    `${ends.first.at(-1)} ···`,
  ];
}
