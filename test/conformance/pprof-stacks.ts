import { decodePprof, gunzipBounded } from "@hearth/formats/pprof";

/** Decodes a profile and sums its values by stack. Keys look like `root;caller;leaf`. */
export function pprofStacks(file: Uint8Array): Map<string, number[]> {
  const bytes = Buffer.from(gunzipBounded(file, { maxSizeBytes: 4 << 20 }));
  const { samples, locations, lines, functions, strings } = decodePprof(bytes);
  const namesAt = (location: number): string[] =>
    Array.from(lines.functionIndex.subarray(locations.firstLine[location], locations.firstLine[location + 1]))
      .map((index) => functions.name[index]!)
      .map((name) => bytes.toString("utf8", strings.start[name], strings.end[name]));
  const stacks = new Map<string, number[]>();
  for (let sample = 0; sample < samples.count; sample++) {
    const frames = samples.location.subarray(samples.locationEnd[sample - 1], samples.locationEnd[sample]);
    const values = samples.value.low.subarray(samples.valueEnd[sample - 1], samples.valueEnd[sample]);
    const stack = [...frames].flatMap(namesAt).reverse().join(";");
    stacks.set(
      stack,
      Array.from(values, (value, type) => value + (stacks.get(stack)?.[type] ?? 0)),
    );
  }
  return stacks;
}
