import type { WeightedCallTree } from "@hearth/analysis";
import { UNKNOWN, type PprofProfile } from "@hearth/formats/pprof";
import { PrefixTree, stableJavaName } from "@hearth/symbols";

/** The pprof decoder splits a 64-bit value into two parts: `value = low + high * HIGH_WEIGHT`. */
const HIGH_WEIGHT = 2 ** 52;
const NO_STACK = "[no stack]";
const decoder = new TextDecoder();

/** Sums one sample type of several pprof profiles into a tree of function names. */
export class TreeCollector {
  total = 0;
  /**
   * The number of samples that were skipped because their value is negative. Such samples occur in
   * a diff of two profiles, and a flame graph cannot show them.
   */
  negativeCount = 0;
  readonly #nodes = new PrefixTree();
  readonly #names = new Map([["", 0]]);
  readonly #files = [""];
  readonly #self = new Map<number, number>();

  add(pprof: PprofProfile, sampleType: number): void {
    const { count, location, locationEnd, value, valueEnd } = pprof.samples;
    const framesOf = new Map<number, number[]>();
    for (let sample = 0; sample < count; sample++) {
      const index = (valueEnd[sample - 1] ?? 0) + sampleType;
      if (index >= valueEnd[sample]!) throw new Error("pprof: a sample has fewer values than sample types");
      const amount = value.low[index]! + (value.high?.[index] ?? 0) * HIGH_WEIGHT;
      if (amount < 0) this.negativeCount++;
      if (amount <= 0) continue;
      let node = 0;
      for (let at = locationEnd[sample]! - 1; at >= (locationEnd[sample - 1] ?? 0); at--) {
        let frames = framesOf.get(location[at]!);
        if (!frames) framesOf.set(location[at]!, (frames = this.#frames(pprof, location[at]!)));
        for (const frame of frames) node = this.#nodes.child(node, frame);
      }
      node ||= this.#nodes.child(0, this.#intern(NO_STACK));
      this.#self.set(node, (this.#self.get(node) ?? 0) + amount);
      this.total += amount;
    }
  }

  build(): WeightedCallTree {
    const { count, parent, frame } = this.#nodes;
    const self = new Float64Array(count);
    for (const [node, amount] of this.#self) self[node] = amount;
    const names = [...this.#names.keys()];
    return {
      names,
      files: this.#files,
      parent: parent.subarray(0, count),
      name: frame.subarray(0, count),
      self,
    };
  }

  /** Returns the name indexes of a location's frames, outermost first. */
  #frames(pprof: PprofProfile, location: number): number[] {
    if (location === UNKNOWN) return [this.#intern("[unknown]")];
    const { locations, lines, functions } = pprof;
    const inlined = lines.functionIndex.subarray(
      locations.firstLine[location],
      locations.firstLine[location + 1],
    );
    if (inlined.length === 0) return [this.#intern(addressName(pprof, location))];
    return Array.from(inlined, (index) =>
      this.#intern(
        stableJavaName(textAt(pprof, functions.name[index])) || addressName(pprof, location),
        textAt(pprof, functions.filename[index]),
      ),
    ).toReversed();
  }

  #intern(name: string, file = ""): number {
    if (!this.#names.has(name)) this.#names.set(name, this.#files.push(file) - 1);
    return this.#names.get(name)!;
  }
}

/** Returns an entry of the string table, or an empty string if there is no such entry. */
export function textAt({ bytes, strings }: PprofProfile, index = UNKNOWN): string {
  return index < strings.count
    ? decoder.decode(bytes.subarray(strings.start[index], strings.end[index]))
    : "";
}

/** Names a frame without symbols the way the server does. */
function addressName(pprof: PprofProfile, location: number): string {
  const { mapping, addressLow, addressHigh } = pprof.locations;
  const binary = textAt(pprof, pprof.mappings.filename[mapping[location]!]).split("/").at(-1) || "unknown";
  const address = (BigInt(addressHigh?.[location] ?? 0) << 32n) | BigInt(addressLow[location]!);
  return address === 0n ? `[${binary}]` : `${binary}!0x${address.toString(16)}`;
}
