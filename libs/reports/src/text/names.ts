/** The name that is shown for profiles that lack a label. */
export const NO_VALUE = "(not set)";

export const LIBRARIES_EXPLANATION =
  "Each library includes what it calls in the standard library and the runtime, but not other libraries or your code.";

const UNNAMED_PREFIX = "unknown_service:";

/** Returns the part of a service's name that is worth showing where there is little room. */
export function shortServiceName(serviceName: string): string {
  return (serviceName.startsWith(UNNAMED_PREFIX) && serviceName.slice(UNNAMED_PREFIX.length)) || serviceName;
}

/**
 * Sorts names alphabetically, and numbers within them by value, so that 2.9 precedes 2.10. We avoid
 * `Intl.Collator`, because the browser takes tens of milliseconds to create the first one.
 */
export function compareNames(a: string, b: string): number {
  const [keyA, keyB] = [sortKey(a), sortKey(b)];
  return keyA < keyB ? -1 : Number(keyA > keyB);
}

/** Names the first two prefixes of packages or paths, without a host such as "github.com/". */
export function summarizePrefixes(prefixes: readonly string[]): string {
  const names = prefixes.slice(0, 2).map((prefix) => prefix.replace(/^[\w-]+(?:\.[\w-]+)+\/(?=.)/u, ""));
  return names.join(", ") + (prefixes.length > 2 ? ` and ${prefixes.length - 2} more` : "");
}

export function capitalize(text: string): string {
  return text.replace(/^./u, (first) => first.toUpperCase());
}

function sortKey(name: string): string {
  return name.toLowerCase().replaceAll(/\d+/gu, (digits) => digits.padStart(20, "0"));
}
