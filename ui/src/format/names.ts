const collator = new Intl.Collator("en", { numeric: true });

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

/** Sorts names alphabetically, and numbers within them by value, so that 2.9 precedes 2.10. */
export function compareNames(a: string, b: string): number {
  return collator.compare(a, b);
}

/** Returns the language for a value of the `pyroscope_spy` label, or "" if it is unknown. */
export function languageOf(spy = ""): string {
  return LANGUAGES.get(spy) ?? "";
}
