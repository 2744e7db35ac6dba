/*
 * Query backends send the totals of services as JSON, in which each name occurs once and each row
 * is a short list of numbers.
 */
import type { Origin } from "../names/known-code.ts";
import type { FunctionTotals } from "./function-totals.ts";

export type ServiceTotals = readonly [service: string, totals: FunctionTotals];

/** Names and owners (whose code a function is) are indexes into `texts`. */
interface Encoded {
  readonly texts: readonly string[];
  readonly services: readonly {
    readonly service: string;
    readonly total: number;
    readonly matched: number;
    readonly functions: readonly (readonly [name: number, owner: number, self: number, total: number])[];
    readonly calls: readonly (readonly [caller: number, callee: number, owner: number, value: number])[];
    /** Backends of earlier builds send none. */
    readonly libraries?: readonly (readonly [name: number, owner: number, value: number])[];
  }[];
}

export function encodeTotals(all: readonly ServiceTotals[]): Uint8Array {
  const indexes = new Map<string, number>();
  const of = (text: string): number => indexes.get(text) ?? indexes.set(text, indexes.size).size - 1;
  const services: Encoded["services"] = all.map(
    ([service, { total, matched, functions, calls, libraries }]) => ({
      service,
      total,
      matched,
      functions: functions.map((row) => [of(row.name), of(row.owner), row.self, row.total]),
      calls: calls.map((row) => [of(row.caller), of(row.callee), of(row.owner), row.value]),
      libraries: libraries.map((row) => [of(row.name), of(row.owner), row.value]),
    }),
  );
  return new TextEncoder().encode(JSON.stringify({ texts: [...indexes.keys()], services }));
}

/** @throws {SyntaxError} if the bytes are not JSON. Their shape is trusted. */
export function* decodeTotals(bytes: Uint8Array): Generator<ServiceTotals> {
  const { texts, services } = JSON.parse(new TextDecoder().decode(bytes)) as Encoded;
  for (const { service, ...sums } of services) {
    const functions = sums.functions.map(([name, owner, self, total]) => ({
      name: texts[name]!,
      owner: texts[owner] as Origin,
      self,
      total,
    }));
    const calls = sums.calls.map(([caller, callee, owner, value]) => ({
      caller: texts[caller]!,
      callee: texts[callee]!,
      owner: texts[owner] as Origin,
      value,
    }));
    const libraries = (sums.libraries ?? []).map(([name, owner, value]) => ({
      name: texts[name]!,
      owner: texts[owner] as Origin,
      value,
    }));
    yield [service, { ...sums, functions, calls, libraries }];
  }
}
