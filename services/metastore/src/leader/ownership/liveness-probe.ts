/**
 * Finds out whether the owner of a bucket is still running, wherever it runs. A metastore that
 * wants the bucket stores a small object, and the bucket owner's leader responds by removing it.
 * Unlike a heartbeat, this needs no agreement between clocks, and an idle bucket owner writes
 * nothing.
 */
import { METASTORE_LIVENESS_PROBE_KEY, ObjectNotFoundError, type ObjectStore } from "@hearth/object-store";
import type { Clock, Random } from "@hearth/runtime";
import { objectExists } from "../../bucket/find-objects.ts";

export interface LivenessProbeDeps {
  readonly objectStore: Pick<ObjectStore, "get" | "put">;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly random: Random;
}

/**
 * If we last saw our probe longer ago than this, its removal doesn't prove that the owner is still
 * running, so we ask again.
 */
const STALE_MS = 20_000;

/** The asking side of a liveness probe. */
export class LivenessProbe {
  readonly #deps: LivenessProbeDeps;
  readonly #waitMs: number;
  /** The probe that is waiting in the bucket. The times are monotonic. */
  #open: { readonly text: string; readonly sinceMs: number; seenMs: number } | undefined;

  /** @param waitMs - how long the bucket owner has to respond, or 0 if it is not to be asked. */
  constructor(deps: LivenessProbeDeps, waitMs: number) {
    this.#deps = deps;
    this.#waitMs = waitMs;
  }

  /**
   * Starts a liveness probe or checks on the current one. Repeat this while the result is
   * `waiting`.
   *
   * @throws if the bucket fails.
   */
  async poll(signal: AbortSignal): Promise<"waiting" | "running" | "silent"> {
    if (this.#waitMs === 0) return "silent";
    const { clock, objectStore, random } = this.#deps;
    const nowMs = clock.monotonicMs();
    const text = await readProbe(objectStore, signal);
    const open = this.#open;
    if (open && text === open.text) {
      open.seenMs = nowMs;
      return nowMs - open.sinceMs >= this.#waitMs ? "silent" : "waiting";
    }
    this.#open = undefined;
    if (open && text === undefined && nowMs - open.seenMs < STALE_MS) return "running";
    // If another metastore is asking too, its probe serves us as well.
    const probe = text ?? Buffer.from(random.fill(new Uint8Array(16))).toString("hex");
    if (text === undefined)
      await objectStore.put(METASTORE_LIVENESS_PROBE_KEY, Buffer.from(probe), {}, signal);
    const sinceMs = clock.monotonicMs();
    this.#open = { text: probe, sinceMs, seenMs: sinceMs };
    return "waiting";
  }

  /**
   * Forgets the current probe. After a takeover, the new bucket owner removes the object itself.
   */
  end(): void {
    this.#open = undefined;
  }
}

/**
 * Tells a metastore that is asking for the bucket, if there is one, that the bucket owner is
 * running.
 */
export async function respondToLivenessProbe(
  objectStore: Pick<ObjectStore, "delete" | "head">,
  signal: AbortSignal,
): Promise<void> {
  if (await objectExists(objectStore, METASTORE_LIVENESS_PROBE_KEY, signal))
    await objectStore.delete(METASTORE_LIVENESS_PROBE_KEY, signal);
}

async function readProbe(store: Pick<ObjectStore, "get">, signal: AbortSignal): Promise<string | undefined> {
  try {
    return Buffer.from(await store.get(METASTORE_LIVENESS_PROBE_KEY, signal)).toString();
  } catch (error) {
    if (error instanceof ObjectNotFoundError) return undefined;
    throw error;
  }
}
