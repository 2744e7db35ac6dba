const LANGUAGES = new Map([
  ["gospy", "Go"],
  ["javaspy", "Java"],
  ["nodespy", "Node.js"],
  ["pyspy", "Python"],
  ["rbspy", "Ruby"],
  ["phpspy", "PHP"],
  ["ebpfspy", "eBPF"],
  ["dotnetspy", ".NET"],
  ["pyroscope-rs", "Rust"],
]);

/**
 * Sorts names alphabetically, and numbers within them by value, so that 2.9 precedes 2.10. We avoid
 * `Intl.Collator`, because the browser takes tens of milliseconds to create the first one.
 */
export function compareNames(a: string, b: string): number {
  const [keyA, keyB] = [sortKey(a), sortKey(b)];
  return keyA < keyB ? -1 : Number(keyA > keyB);
}

/** Returns the language for a value of the `pyroscope_spy` label, or "" if it is unknown. */
export function languageOf(spy = ""): string {
  return LANGUAGES.get(spy) ?? "";
}

function sortKey(name: string): string {
  return name.toLowerCase().replaceAll(/\d+/gu, (digits) => digits.padStart(20, "0"));
}
