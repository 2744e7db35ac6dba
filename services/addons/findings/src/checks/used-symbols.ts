/*
 * The names of native frames change when debug information is uploaded, replaced or deleted. The
 * result of a check for regressions therefore lists the debug files' indexes (their tables from
 * address to name) that it used, and is computed again once one has changed. This description has
 * entries of the form `tenant/build ID=index ID`, separated by spaces.
 */
import type { BucketReader } from "@hearth/object-store";
import { mapAhead } from "@hearth/runtime";
import { listBuildIds, readIndexState } from "@hearth/tenant-store/debug-files";

/** A description lists at most this many binaries. Changes to any others go unnoticed. */
const MAX_BINARIES = 32;
const CONCURRENT_READS = 16;

/** Returns undefined if the profiles had no frames to name. */
export function describeSymbols(usedIndexes: ReadonlyMap<string, string>): string | undefined {
  const items = Array.from(usedIndexes, ([build, id]) => `${build}=${id}`);
  return items.slice(0, MAX_BINARIES).sort().join(" ") || undefined;
}

/** Returns those descriptions that name an index which is no longer the current one. */
export async function findOutdatedSymbols(
  bucket: BucketReader,
  descriptions: readonly string[],
  deletedMsOf: (tenant: string) => Promise<number>,
  signal: AbortSignal,
): Promise<Set<string>> {
  const stored = new Map<string, Promise<[ReadonlySet<string>, number]>>();
  const ifOutdated = async (item: string): Promise<string | undefined> => {
    const [tenant = "", buildId = "", usedId] = item.split(/[/=]/u);
    if (!stored.has(tenant))
      stored.set(tenant, Promise.all([listBuildIds(bucket, tenant, signal), deletedMsOf(tenant)]));
    const [buildIds, tenantDeletedMs] = await stored.get(tenant)!;
    const found = buildIds.has(buildId)
      ? await readIndexState(bucket, { tenant, buildId, tenantDeletedMs }, signal)
      : undefined;
    // There is no point in a new result before the new index is ready.
    if (found?.state === "indexing") return undefined;
    const id = (found && found.state !== "missing" && found.index?.id) || "";
    return id === usedId ? undefined : item;
  };
  const items = [...new Set(descriptions.flatMap((text) => text.split(" ")))];
  const outdated = new Set(await Array.fromAsync(mapAhead(items, CONCURRENT_READS, ifOutdated)));
  return new Set(descriptions.filter((text) => text.split(" ").some((item) => outdated.has(item))));
}
