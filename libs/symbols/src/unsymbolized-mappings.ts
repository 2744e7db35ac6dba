import type { Symbols } from "./columns.ts";

/** Returns the indexes of the mappings that contain a location without a function. */
export function unsymbolizedMappings({ locations: { mapping, firstLine } }: Symbols): Set<number> {
  const found = new Set<number>();
  for (let i = 1; i < mapping.length; i++) if (firstLine[i] === firstLine[i + 1]) found.add(mapping[i]!);
  return found;
}
