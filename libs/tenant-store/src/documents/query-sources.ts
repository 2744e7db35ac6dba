import { mayCover, type DeletionInForce } from "@hearth/block/deletions";
import {
  ASYNC_QUERIES_PREFIX,
  ObjectNotFoundError,
  type ListEntry,
  type ObjectStore,
} from "@hearth/object-store";
import { mapAhead } from "@hearth/runtime";
import * as z from "zod";

/** The last part of the key under which an asynchronous query stores its {@link QuerySources}. */
export const SOURCES_NAME = "sources";

const schema = z.object({
  tenants: z.array(z.string()),
  /** Deletions are numbered in order. The result already reflects those up to this number. */
  lastDeletion: z.int(),
  startMs: z.number(),
  endMs: z.number(),
  /** The labels for which the query's selector requires a certain value. */
  labels: z.array(z.object({ name: z.string(), value: z.string() })),
});

/** Describes the profiles that the result of an asynchronous query may contain. */
export type QuerySources = z.infer<typeof schema>;

export function encodeSources(sources: QuerySources): Uint8Array {
  return Buffer.from(JSON.stringify(sources));
}

/** Returns undefined if the object is missing or corrupt. */
export async function readSources(
  bucket: ObjectStore,
  key: string,
  signal: AbortSignal,
): Promise<QuerySources | undefined> {
  try {
    return schema.safeParse(JSON.parse(Buffer.from(await bucket.get(key, signal)).toString())).data;
  } catch (error) {
    if (error instanceof ObjectNotFoundError || error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Returns whether a result may contain profiles that `deletion` has deleted since. */
export function isOutdatedBy(sources: QuerySources, deletion: DeletionInForce): boolean {
  if (deletion.number <= sources.lastDeletion || !sources.tenants.includes(deletion.tenant)) return false;
  const valuesOf = (name: string): string[] | undefined => {
    const label = sources.labels.find((each) => each.name === name);
    return label && [label.value];
  };
  return mayCover(deletion, { ...sources, valuesOf });
}

/** A query has about four objects, of which we read one. */
const CONCURRENT_ENTRIES = 64;

/** Removes the objects of all asynchronous queries that may contain deleted profiles. */
export async function removeOutdatedQueries(
  bucket: ObjectStore,
  deletionsOf: (tenant: string) => readonly DeletionInForce[],
  signal: AbortSignal,
): Promise<void> {
  const removeIfOutdated = async (entry: ListEntry): Promise<void> => {
    if (entry.type !== "object" || !entry.key.endsWith(`.${SOURCES_NAME}`)) return;
    const sources = await readSources(bucket, entry.key, signal);
    if (!sources?.tenants.flatMap(deletionsOf).some((deletion) => isOutdatedBy(sources, deletion))) return;
    // The `.sources` object is listed and deleted last, so the next call finds a query that was
    // only half removed.
    for await (const part of bucket.list(entry.key.slice(0, -SOURCES_NAME.length), {}, signal))
      if (part.type === "object") await bucket.delete(part.key, signal);
  };
  await Array.fromAsync(
    mapAhead(bucket.list(ASYNC_QUERIES_PREFIX, {}, signal), CONCURRENT_ENTRIES, removeIfOutdated),
  );
}
