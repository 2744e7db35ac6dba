import type { ArrivalsService } from "@hearth/proto/hearth/v1";
import { mergeArrivals, type Arrivals } from "@hearth/reports/text/arrivals";

import { createClient } from "../api/client.ts";
import { callStream } from "../api/stream.ts";
import { after } from "../browser/clock.ts";

/** The latest arrivals (push outcomes), or why they are unavailable. Empty while connecting. */
export interface ArrivalsFeed {
  readonly arrivals?: Arrivals;
  readonly problem?: string;
}

/**
 * A stream that is silent for this long is considered dead. The server sends an update every two
 * seconds, or every five seconds while a distributor is not responding.
 */
export const MAX_SILENCE_MS = 6000;
const POLL_MS = 3000;
const POLLS_BETWEEN_STREAMS = 20;

const SERVICE = "hearth.v1.ArrivalsService";
export const arrivalsClient = createClient<typeof ArrivalsService>(SERVICE);

/**
 * Reports arrivals until `signal` aborts. Whenever the stream ends, we poll for a minute before we
 * open a new stream. Polling is the fallback for when streaming does not work, for example because
 * a proxy buffers responses or the server has too many open streams.
 */
export async function followArrivals(
  report: (feed: ArrivalsFeed) => void,
  signal: AbortSignal,
): Promise<void> {
  for (let polls = 0; !signal.aborted; polls++) {
    if (polls % POLLS_BETWEEN_STREAMS === 0) await stream(report, signal).catch(() => undefined);
    const feed = await arrivalsClient("listArrivals", {}, signal).then(
      (arrivals) => ({ arrivals }),
      (error: Error) => ({ problem: error.message }),
    );
    if (signal.aborted) return;
    report(feed);
    await new Promise<void>((resolve) => void after(POLL_MS, resolve));
  }
}

async function stream(report: (feed: ArrivalsFeed) => void, signal: AbortSignal): Promise<void> {
  const silence = new AbortController();
  const startWatchdog = () => after(MAX_SILENCE_MS, () => silence.abort());
  let stopWatchdog = startWatchdog();
  let arrivals: Arrivals = {};
  for await (const update of callStream<Arrivals>(
    `${SERVICE}/WatchArrivals`,
    AbortSignal.any([signal, silence.signal]),
  )) {
    signal.throwIfAborted();
    stopWatchdog();
    stopWatchdog = startWatchdog();
    arrivals = mergeArrivals(arrivals, update);
    report({ arrivals });
  }
}
