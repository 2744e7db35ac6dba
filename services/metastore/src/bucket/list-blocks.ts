import { BLOCKS_PREFIX, SEGMENTS_PREFIX, type ObjectStore } from "@hearth/object-store";
import { retry, type Clock, type Random } from "@hearth/runtime";
import { OUTAGE_RETRIES } from "./retry-policy.ts";

export interface ListedObject {
  readonly key: string;
  readonly sizeBytes: number;
}

type Listed = ListedObject & { readonly modifiedUnixMs: number };

/**
 * Lists every object under the block prefix and then under the segment prefix, including objects
 * with unrecognized keys. If the listing fails, it resumes from the last key that was returned.
 *
 * @throws {UnavailableError} if the listing still fails after all the retries that {@link
 *   OUTAGE_RETRIES} allows.
 */
export async function* listBlockObjects(
  deps: { readonly objectStore: Pick<ObjectStore, "list">; readonly clock: Clock; readonly random: Random },
  signal: AbortSignal,
): AsyncGenerator<Listed, void, undefined> {
  for (const prefix of [BLOCKS_PREFIX, SEGMENTS_PREFIX]) yield* listAll(deps, prefix, signal);
}

async function* listAll(
  deps: Parameters<typeof listBlockObjects>[0],
  prefix: string,
  signal: AbortSignal,
): AsyncGenerator<Listed, void, undefined> {
  let lastKey: string | undefined;
  const open = () => objectsOf(deps.objectStore, { prefix, startAfter: lastKey }, signal);
  let objects = open();
  for (;;) {
    const step = async (attempt: number) => {
      if (attempt > 0) objects = open();
      return objects.next();
    };
    const next = await retry(step, OUTAGE_RETRIES, deps, signal);
    if (next.done === true) return;
    lastKey = next.value.key;
    yield next.value;
  }
}

async function* objectsOf(
  objectStore: Pick<ObjectStore, "list">,
  { prefix, startAfter }: { prefix: string; startAfter: string | undefined },
  signal: AbortSignal,
): AsyncGenerator<Listed, void, undefined> {
  const options = startAfter === undefined ? {} : { startAfter };
  for await (const entry of objectStore.list(prefix, options, signal)) {
    if (entry.type === "object") yield entry;
  }
}
