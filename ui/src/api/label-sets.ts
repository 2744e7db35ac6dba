import { querier } from "./client.ts";

/** Returns the distinct combinations of some labels among all profiles in `[fromMs, toMs)`. */
export async function fetchLabelSets(
  labelNames: readonly string[],
  { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
  signal: AbortSignal,
): Promise<Record<string, string>[]> {
  const { labelsSet = [] } = await querier("series", { labelNames, start: fromMs, end: toMs - 1 }, signal);
  return labelsSet.map(({ labels = [] }) =>
    Object.fromEntries(labels.map(({ name = "", value = "" }) => [name, value])),
  );
}
