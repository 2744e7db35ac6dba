import { type GoldenResponse, loadGoldenCase } from "./golden-case.ts";
import type { PprofJson } from "./pprof-rows.ts";

/** Both corrected recordings have at most this many locations in a stack. */
const KEPT_LOCATIONS = 5;

/**
 * Derives the right response to a query with `aggregate_callees` from a recording that has all line
 * numbers. Only the innermost frame of each stack loses its line.
 *
 * @param steps.id - the step whose response is corrected.
 * @param steps.from - the step that has the stacks. Its values are multiplied by `scale`.
 */
export function withJoinedCallees(
  name: string,
  steps: { id: string; from: string; scale: bigint },
): GoldenResponse {
  const { responses } = loadGoldenCase(name);
  const recorded = responses.get(steps.id)!;
  const header = recorded.body as Required<PprofJson>;
  const source = responses.get(steps.from)!.body as Required<PprofJson>;
  const location = [...source.location];
  const sums = new Map<string, bigint>();
  for (const { locationId: [leafId, ...callers] = [], value = [] } of source.sample) {
    const { line: [callee, ...inlinedInto] = [], ...leaf } = source.location.find(({ id }) => id === leafId)!;
    const line = [{ ...callee, line: 0 }, ...inlinedInto];
    const id = JSON.stringify(line);
    location.push({ ...leaf, id, line });
    const stack = JSON.stringify([id, ...callers].slice(0, KEPT_LOCATIONS));
    sums.set(stack, (sums.get(stack) ?? 0n) + BigInt(value[0]!) * steps.scale);
  }
  const sample = Array.from(sums, ([stack, sum]) => ({
    locationId: JSON.parse(stack) as string[],
    value: [String(sum)],
  }));
  const moved = (index: string | number = 0): number => source.stringTable.length + Number(index);
  const sampleType = header.sampleType.map(({ type, unit }) => ({ type: moved(type), unit: moved(unit) }));
  const stringTable = [...source.stringTable, ...header.stringTable];
  return { ...recorded, body: { ...source, sampleType, stringTable, location, sample } };
}
