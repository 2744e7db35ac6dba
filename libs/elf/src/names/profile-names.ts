import { createDemangler, type Demangler } from "./demangler.ts";
import { MAX_NAME_LENGTH, ShortNames } from "./short-names.ts";

const MAX_CACHE_BYTES = 8 << 20;
/** An entry of the cache counts this much on top of its text. */
const ENTRY_BYTES = 96;
/** V8 hashes longer strings by their length alone, which would make the cache slow. */
const MAX_SYMBOL_LENGTH = 16_000;
/** The characters that the demangler may read and write for one request or file. */
const MAX_CHARACTERS = 16 << 20;
/**
 * The demangler's work is measured in function calls inside its WebAssembly module. A request
 * starts with this many, and each name adds `CALLS_PER_BYTE` for each of its bytes.
 */
const INITIAL_CALLS = 1_000_000;
/** The 219,000 names of Node.js and the Rust compiler need at most 25 calls per byte. */
const CALLS_PER_BYTE = 32;

/**
 * Gives the mangled names in profiles the form that names from debug files have. A program sends
 * the same names again and again, so each thread should keep one instance.
 */
export class ProfileNames {
  readonly #readModule: () => Uint8Array;
  readonly #cache = new Map<string, string>();
  #cacheBytes = 0;
  #demangle: Demangler | undefined;

  /** @param readModule - reads `DEMANGLER_FILE`. It is called when the first name arrives. */
  constructor(readModule: () => Uint8Array) {
    this.#readModule = readModule;
  }

  /**
   * Returns the function that demangles the names of one request or file. Its work is limited, and
   * the names beyond that limit stay as they are, as do invalid ones.
   */
  demangler(): (symbol: string) => string {
    const budget = { callsLeft: INITIAL_CALLS };
    const names = new ShortNames((name) => {
      budget.callsLeft += CALLS_PER_BYTE * name.length;
      return (this.#demangle ??= createDemangler(this.#readModule()))(name, budget);
    }, MAX_CHARACTERS);
    return (symbol) => {
      if (symbol.length > MAX_SYMBOL_LENGTH) return symbol;
      const known = this.#cache.get(symbol);
      if (known !== undefined || names.isExhausted) return known ?? symbol;
      // Symbols from macOS have a second underscore.
      const short = names.of(symbol.replace(/^__/u, "_"));
      // The copy keeps the cache from holding on to the long text that a slice points into.
      const name = /^_[ZR]/u.test(short) ? symbol : Buffer.from(short.slice(0, MAX_NAME_LENGTH)).toString();
      if (!names.isExhausted) this.#remember(symbol, name);
      return name;
    };
  }

  #remember(symbol: string, name: string): void {
    if (this.#cacheBytes >= MAX_CACHE_BYTES) {
      this.#cache.clear();
      this.#cacheBytes = 0;
    }
    this.#cache.set(symbol, name);
    this.#cacheBytes += ENTRY_BYTES + Buffer.byteLength(symbol) + Buffer.byteLength(name);
  }
}
