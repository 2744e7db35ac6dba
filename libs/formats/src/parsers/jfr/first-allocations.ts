/*
 * The weight of a `jdk.ObjectAllocationSample` is what its thread has allocated since the previous
 * sample. The JDK does not reset that count when a recording starts, so a thread's first sample may
 * weigh everything that the thread has ever allocated (openjdk/jdk#14158). We leave such a weight
 * out if the thread is older than the recording, and the weight is far above the later ones.
 */
import type { Chunk } from "./chunks.ts";
import type { Handler } from "./event-scanner.ts";
import type { Struct } from "./struct.ts";

export const ALLOCATION_SAMPLE = "jdk.ObjectAllocationSample";
export const THREAD_START = "jdk.ThreadStart";

/** A first weight is left out if it exceeds the usual weight by more than this factor. */
const OUTLIER_FACTOR = 4;
/** Weights vary widely, so the usual weight is never assumed to be lower than this. */
const MIN_USUAL_BYTES = 1 << 20;
/** This bounds the memory. Only virtual threads are so numerous, and their weights are kept. */
const MAX_THREADS = 100_000;
/** Within one recording, each chunk starts when the previous one ends. */
const MAX_GAP_NANOS = 1e9;

type Consumer = Handler["consumers"][number];

/** One thread's allocation samples in one chunk. */
interface Weights {
  firstTicks: number;
  firstBytes: number;
  largestLaterBytes: number;
}

/** Finds the inflated weights in a first pass over each chunk, and removes them in the second. */
export class FirstAllocations {
  readonly leftOut = { count: 0, bytes: 0 };
  /** The threads that started during the recording, or had samples in an earlier chunk. */
  readonly #knownThreads = new Set<number>();
  readonly #weights = new Map<number, Weights>();
  #later = { count: 0, totalBytes: 0, largestBytes: 0 };
  #endUnixNanos = 0;

  startChunk({ startUnixNanos, durationNanos }: Chunk): void {
    for (const thread of this.#weights.keys()) this.#know(thread);
    // Files can be concatenated, so this chunk may be the start of another recording.
    if (Math.abs(Number(startUnixNanos) - this.#endUnixNanos) > MAX_GAP_NANOS) this.#knownThreads.clear();
    this.#endUnixNanos = Number(startUnixNanos) + durationNanos;
    this.#weights.clear();
    this.#later = { count: 0, totalBytes: 0, largestBytes: 0 };
  }

  /** Returns the consumer of `jdk.ThreadStart` events for the first pass. */
  startObserver(event: Struct): Consumer {
    const thread = event.column("thread");
    return forEachRow(event, (row) => this.#know(event.long(row + thread)));
  }

  /** Returns the consumer of allocation samples for the first pass. */
  sampleObserver(event: Struct): Consumer {
    const { thread, time, weight } = columnsOf(event);
    return forEachRow(event, (row) =>
      this.#observe(event.long(row + thread), event.long(row + time), event.long(row + weight)),
    );
  }

  /** Returns a consumer for the second pass, which sets the inflated weights to 0 in place. */
  remover(event: Struct): Consumer {
    const { thread, time, weight } = columnsOf(event);
    const inflated = new Map([...this.#weights].filter((entry) => this.#isInflated(...entry)));
    return forEachRow(event, (row) => {
      const id = event.long(row + thread);
      const first = inflated.get(id);
      if (first?.firstTicks !== event.long(row + time) || first.firstBytes !== event.long(row + weight))
        return;
      inflated.delete(id);
      event.low[row + weight] = event.high[row + weight] = 0;
      this.leftOut.count++;
      this.leftOut.bytes += first.firstBytes;
    });
  }

  #know(thread: number): void {
    if (this.#knownThreads.size < MAX_THREADS) this.#knownThreads.add(thread);
  }

  #observe(thread: number, ticks: number, bytes: number): void {
    const weights = this.#weights.get(thread);
    if (weights === undefined) {
      if (this.#weights.size < MAX_THREADS)
        this.#weights.set(thread, { firstTicks: ticks, firstBytes: bytes, largestLaterBytes: 0 });
      return;
    }
    // Events are not necessarily written in the order of their times.
    const laterBytes = ticks < weights.firstTicks ? weights.firstBytes : bytes;
    if (ticks < weights.firstTicks) Object.assign(weights, { firstTicks: ticks, firstBytes: bytes });
    weights.largestLaterBytes = Math.max(weights.largestLaterBytes, laterBytes);
    const later = this.#later;
    later.count++;
    later.totalBytes += laterBytes;
    later.largestBytes = Math.max(later.largestBytes, laterBytes);
  }

  #isInflated(thread: number, { firstBytes, largestLaterBytes }: Weights): boolean {
    const { count, totalBytes, largestBytes } = this.#later;
    // A thread with few samples says little about its usual weight, so other threads count too.
    const usualBytes = largestLaterBytes > 0 ? Math.max(largestLaterBytes, totalBytes / count) : largestBytes;
    return (
      !this.#knownThreads.has(thread) && firstBytes > OUTLIER_FACTOR * Math.max(usualBytes, MIN_USUAL_BYTES)
    );
  }
}

function columnsOf(event: Struct): Record<"thread" | "time" | "weight", number> {
  return {
    thread: event.column("eventThread"),
    time: event.column("startTime"),
    weight: event.column("weight"),
  };
}

function forEachRow({ width }: Struct, visit: (row: number) => void): Consumer {
  return {
    consume(end) {
      for (let row = 0; row < end; row += width) visit(row);
    },
  };
}
