/**
 * Finds out whether the owner of a bucket is still running, wherever it runs. A metastore that
 * wants the bucket stores a small object, and the bucket owner's leader answers by removing it.
 * Unlike a heartbeat, this needs no agreement between clocks, and an idle bucket owner writes
 * nothing.
 */
import { METASTORE_ROLL_CALL_KEY, ObjectNotFoundError, type ObjectStore } from "@hearth/object-store";
import type { Clock, Random } from "@hearth/runtime";
import { isThere } from "../../bucket/look-up.ts";

export interface RollCallDeps {
  readonly objectStore: Pick<ObjectStore, "get" | "put">;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly random: Random;
}

/** An answer to a call that nobody has looked at for this long says nothing about the present. */
const STALE_MS = 20_000;

/** The asking side of a roll call. */
export class RollCall {
  readonly #deps: RollCallDeps;
  readonly #waitMs: number;
  /** The call that is waiting in the bucket. The times are monotonic. */
  #open: { readonly text: string; readonly sinceMs: number; seenMs: number } | undefined;

  /** @param waitMs - how long the bucket owner has to answer, or 0 if it is not to be asked. */
  constructor(deps: RollCallDeps, waitMs: number) {
    this.#deps = deps;
    this.#waitMs = waitMs;
  }

  /**
   * Starts a roll call or checks on the current one. Repeat this while the result is `waiting`.
   *
   * @throws if the bucket fails.
   */
  async poll(signal: AbortSignal): Promise<"waiting" | "running" | "silent"> {
    if (this.#waitMs === 0) return "silent";
    const { clock, objectStore, random } = this.#deps;
    const nowMs = clock.monotonicMs();
    const text = await readCall(objectStore, signal);
    const open = this.#open;
    if (open && text === open.text) {
      open.seenMs = nowMs;
      return nowMs - open.sinceMs >= this.#waitMs ? "silent" : "waiting";
    }
    this.#open = undefined;
    if (open && text === undefined && nowMs - open.seenMs < STALE_MS) return "running";
    // If another metastore is asking too, its call serves us as well.
    const call = text ?? Buffer.from(random.fill(new Uint8Array(16))).toString("hex");
    if (text === undefined) await objectStore.put(METASTORE_ROLL_CALL_KEY, Buffer.from(call), {}, signal);
    const sinceMs = clock.monotonicMs();
    this.#open = { text: call, sinceMs, seenMs: sinceMs };
    return "waiting";
  }

  /** Forgets the current call. After a takeover, the new bucket owner removes the object itself. */
  end(): void {
    this.#open = undefined;
  }
}

/**
 * Tells a metastore that is asking for the bucket, if there is one, that the bucket owner is
 * running.
 */
export async function answerRollCall(
  objectStore: Pick<ObjectStore, "delete" | "head">,
  signal: AbortSignal,
): Promise<void> {
  if (await isThere(objectStore, METASTORE_ROLL_CALL_KEY, signal))
    await objectStore.delete(METASTORE_ROLL_CALL_KEY, signal);
}

async function readCall(store: Pick<ObjectStore, "get">, signal: AbortSignal): Promise<string | undefined> {
  try {
    return Buffer.from(await store.get(METASTORE_ROLL_CALL_KEY, signal)).toString();
  } catch (error) {
    if (error instanceof ObjectNotFoundError) return undefined;
    throw error;
  }
}
