/*
 * OTLP reserves entry 0 of every dictionary table for an empty value, so that an unset index means
 * "none". Some senders start their real entries at 0 instead. Their index 0 is ambiguous, because
 * protobuf does not tell an unset field from 0. We use the entry wherever a reference is required,
 * such as for a function's name, and warn the sender.
 */
import type { OtlpDictionary, OtlpFunctions, OtlpMappings } from "../export/otlp-export.ts";

/** Returns a warning if any table starts with an entry that is not empty. */
export function firstEntryWarnings(dictionary: OtlpDictionary): string[] {
  const { strings, mappings, functions, stacks, links, attributes } = dictionary;
  const [link] = links;
  const tables = Object.entries({
    // The end offset of string 0 is also its length.
    string_table: strings.offsets[1],
    mapping_table: !isFirstMappingEmpty(mappings),
    location_table: !isFirstLocationEmpty(dictionary),
    function_table: !isFirstFunctionEmpty(functions),
    stack_table: stacks.location.subarray(0, stacks.firstLocation[1]).some(Boolean),
    link_table: link?.spanId.some(Boolean) || link?.traceId.some(Boolean),
    attribute_table: attributes[0]?.value,
  }).flatMap(([table, isFilled]) => (isFilled ? [table] : []));
  if (tables.length === 0) return [];
  return [
    `entry 0 is not empty in ${tables.join(", ")}; it was used, except that index 0 still means "none" for a ` +
      "sample's link and for a function's file and system name; start every table with an empty entry",
  ];
}

/** Tells whether mapping 0 is missing or has no field set. */
export function isFirstMappingEmpty(mappings: OtlpMappings): boolean {
  const { filename, startLow, startHigh, limitLow, limitHigh, firstAttribute } = mappings;
  const hasAttributes = (firstAttribute[1] ?? 0) > 0;
  return !hasAttributes && ![filename, startLow, startHigh, limitLow, limitHigh].some((column) => column[0]);
}

/** Tells whether location 0 says nothing. async-profiler 4.4 gives it a line without a name. */
export function isFirstLocationEmpty({ locations, functions, strings }: OtlpDictionary): boolean {
  const { mapping, addressLow, addressHigh, firstLine, lineFunction } = locations;
  const hasName = (index: number): boolean =>
    index > 0 || !isFirstFunctionEmpty(functions) || !!strings.offsets[1];
  const hasLines = lineFunction.subarray(0, firstLine[1]).some(hasName);
  return !hasLines && ![mapping, addressLow, addressHigh].some((column) => column[0]);
}

function isFirstFunctionEmpty({ name, systemName, filename }: OtlpFunctions): boolean {
  return ![name, systemName, filename].some((column) => column[0]);
}
