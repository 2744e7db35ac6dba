import { functionIdentity } from "@hearth/analysis";
import { grown } from "@hearth/columns";
import { addressName, type Symbols } from "@hearth/symbols";
import type { FunctionNames, SharedSymbols } from "./shared-symbols.ts";

/** Each group of names takes one bit of a 32-bit word, and {@link IS_KNOWN} takes another. */
export const MAX_MARKED_GROUPS = 30;
/** Distinguishes an entry without marks from one that has not been looked at yet. */
const IS_KNOWN = 1 << MAX_MARKED_GROUPS;

/**
 * Finds the stack traces that contain certain functions. A name matches a frame, inlined or not, if
 * it equals the frame's stored name or its identity.
 *
 * The work is done in the shared symbol table, so a query looks at each location and each stack
 * trace once, no matter how many datasets contain it.
 */
export class FunctionMarks {
  readonly #table: SharedSymbols;
  readonly #byName = new Map<string, number>();
  #byLocation = new Int32Array(0);
  #byStacktrace = new Int32Array(0);

  /** @param groups - bit `i` marks the stack traces that contain any function of `groups[i]`. */
  constructor(table: SharedSymbols, groups: readonly (readonly string[])[]) {
    this.#table = table;
    for (const [bit, names] of groups.entries())
      for (const name of names) this.#byName.set(name, (this.#byName.get(name) ?? 0) | (1 << bit));
  }

  /**
   * Returns the marks of each stack trace of a dataset.
   *
   * @param stacktraces - maps each of the dataset's stack traces to its index in the shared table.
   *   Parents come before their children, as they do in every dataset.
   */
  of(stacktraces: Uint32Array): Int32Array {
    const symbols = this.#table.view();
    const { parent, location } = symbols.stacktraces;
    const known = (this.#byStacktrace = grown(this.#byStacktrace, parent.length));
    this.#byLocation = grown(this.#byLocation, symbols.locations.mapping.length);
    const marks = new Int32Array(stacktraces.length);
    for (let i = 0; i < marks.length; i++) {
      const shared = stacktraces[i]!;
      known[shared] ||= known[parent[shared]!]! | this.#ofLocation(symbols, location[shared]!);
      marks[i] = known[shared] & ~IS_KNOWN;
    }
    return marks;
  }

  #ofLocation(symbols: Symbols, location: number): number {
    return (this.#byLocation[location] ||= IS_KNOWN | this.#ofFrames(symbols, location));
  }

  #ofFrames(symbols: Symbols, location: number): number {
    const { locations, lines } = symbols;
    const first = locations.firstLine[location]!;
    const end = locations.firstLine[location + 1]!;
    if (first === end) return location === 0 ? 0 : this.#ofNames(unsymbolizedNames(symbols, location));
    let marks = 0;
    for (let line = first; line < end; line++)
      marks |= this.#ofNames(this.#table.namesOf(lines.functionIndex[line]!));
    return marks;
  }

  #ofNames({ stored, identity }: FunctionNames): number {
    return (this.#byName.get(stored) ?? 0) | (this.#byName.get(identity) ?? 0);
  }
}

function unsymbolizedNames({ locations, mappings, strings }: Symbols, location: number): FunctionNames {
  const path = mappings.filename[locations.mapping[location]!]!;
  const binary = strings.bytes.subarray(strings.offsets[path], strings.offsets[path + 1]);
  const address = { low: locations.addressLow[location]!, high: locations.addressHigh[location]! };
  const stored = addressName(binary, address);
  return { stored, identity: functionIdentity(stored, "") };
}
