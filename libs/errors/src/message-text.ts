const MAX_CHARACTERS = 100;

/**
 * Shortens a client-supplied value so that it can be quoted in a message. If the value has to be
 * truncated, its original length is appended.
 */
export function shorten(value: string): string {
  if (value.length <= MAX_CHARACTERS) return value;
  // Do not split a surrogate pair.
  const start = value.slice(0, MAX_CHARACTERS).replace(/[\ud800-\udbff]$/, "");
  return `${start}… (${value.length} characters)`;
}

/**
 * Returns the candidate that is most similar to a misspelled name, or undefined if none is close
 * enough. A candidate is close enough if the edit distance is at most a third of the name's length,
 * or is 1 for a name of two characters.
 */
export function closest(name: string, candidates: Iterable<string>): string | undefined {
  let best: string | undefined;
  let bestDistance = (name.length === 2 ? 1 : Math.floor(name.length / 3)) + 1;
  for (const candidate of candidates) {
    if (Math.abs(candidate.length - name.length) >= bestDistance) continue;
    const distance = editDistance(name, candidate);
    if (distance < bestDistance) {
      best = candidate;
      bestDistance = distance;
    }
  }
  return best;
}

/** Returns the Levenshtein distance, except that swapping two neighbors counts as one edit. */
function editDistance(a: string, b: string): number {
  let earlier: number[] = [];
  let row = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      const replaced = (row[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1);
      const isSwap = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      const swapped = isSwap ? (earlier[j - 2] ?? 0) + 1 : Infinity;
      next.push(Math.min(replaced, swapped, (row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1));
    }
    [earlier, row] = [row, next];
  }
  return row[b.length] ?? 0;
}
