import { parseFunctionName } from "@hearth/analysis";

export type Shorten = (functionName: string) => string;

/**
 * Returns how to write the functions of one list. Those that share a short name, as the instances of
 * a generic function or the functions of different files may, keep their full names.
 */
export function shortNamesFor(functionNames: Iterable<string>): Shorten {
  const written = new Map<string, string>();
  for (const [short, names] of Map.groupBy(new Set(functionNames), (name) => parseFunctionName(name).short))
    for (const name of names) written.set(name, names.length > 1 ? name : short);
  return (name) => written.get(name) ?? name;
}
