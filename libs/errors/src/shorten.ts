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
