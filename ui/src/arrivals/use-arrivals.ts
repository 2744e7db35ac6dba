/*
 * Follows the arrivals (the outcomes of recent pushes), which the server sends as a stream.
 *
 * Over HTTP/1.1, a browser opens at most six connections to a server, for all tabs together. Tabs
 * therefore share one stream. A tab broadcasts every update that it receives, and closes its own
 * stream for as long as broadcasts from an older tab keep coming. Web Locks would be simpler, but
 * browsers offer them only with HTTPS.
 */
import type { ArrivalsService } from "@hearth/proto/hearth/v1";
import { mergeArrivals, type Arrivals } from "@hearth/reports/text/arrivals";
import { useLayoutEffect, useState } from "preact/hooks";

import { createClient } from "../api/client.ts";
import { may, useConfig } from "../api/config.ts";
import { ApiError, request } from "../api/http.ts";
import { after, openedAtMs } from "../browser/clock.ts";

/** A message that one tab sends to the other tabs. */
interface Broadcast {
  readonly openedAtMs: number;
  readonly feed: ArrivalsFeed;
}

/** The latest arrivals (push outcomes), or why they are unavailable. Empty while connecting. */
export interface ArrivalsFeed {
  readonly arrivals?: Arrivals;
  readonly problem?: string;
}

/**
 * A stream that is silent for this long is considered dead. The server sends an update every two
 * seconds, or every five seconds while a distributor is not responding.
 */
const MAX_SILENCE_MS = 6000;
const POLL_MS = 3000;
const POLLS_BETWEEN_STREAMS = 20;

const SERVICE = "hearth.v1.ArrivalsService";
export const arrivalsClient = createClient<typeof ArrivalsService>(SERVICE);

/** In a Connect stream, each message follows one byte of flags and a 32-bit length. */
const HEADER_BYTES = 5;
const END_OF_STREAM = 2;

/** Follows the outcomes of the tenant's pushes while the page is visible. Call it once per view. */
export function useArrivals(): ArrivalsFeed {
  const { tenant } = useConfig();
  const [feed, setFeed] = useState<ArrivalsFeed>({});
  useLayoutEffect(() => {
    let leave: (() => void) | undefined;
    const update = (): void => {
      leave?.();
      leave = tenant && may("read") && !document.hidden ? joinFeed(tenant, setFeed) : undefined;
    };
    update();
    document.addEventListener("visibilitychange", update);
    return () => {
      document.removeEventListener("visibilitychange", update);
      leave?.();
    };
  }, [tenant]);
  return feed;
}

function joinFeed(tenant: string, report: (feed: ArrivalsFeed) => void): () => void {
  const channel = new BroadcastChannel(`arrivals ${document.baseURI} ${tenant}`);
  /** Closes this tab's connection, or cancels the timer that would open one. */
  let cancel: () => void;
  const publish = (feed: ArrivalsFeed): void => {
    report(feed);
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- channels have none
    channel.postMessage({ openedAtMs, feed } satisfies Broadcast);
  };
  const connect = (): void => {
    const connection = new AbortController();
    cancel = () => connection.abort();
    void followArrivals(publish, connection.signal);
  };
  channel.addEventListener("message", ({ data }: MessageEvent<Broadcast>) => {
    if (data.openedAtMs > openedAtMs) return;
    cancel();
    cancel = after(MAX_SILENCE_MS, connect);
    report(data.feed);
  });
  connect();
  return () => {
    cancel();
    channel.close();
  };
}

/**
 * Reports arrivals until `signal` aborts. Whenever the stream ends, we poll for a minute before we
 * open a new stream. Polling is the fallback for when streaming does not work, for example because
 * a proxy buffers responses or the server has too many open streams.
 */
async function followArrivals(report: (feed: ArrivalsFeed) => void, signal: AbortSignal): Promise<void> {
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

/** Calls a server-streaming method with an empty request, using Connect's JSON encoding. */
async function* callStream<Message>(path: string, signal: AbortSignal): AsyncGenerator<Message> {
  const headers = { "Content-Type": "application/connect+json" };
  // The body is a header with no flags and the length 2, followed by the empty message `{}`.
  const response = await request(path, { method: "POST", headers, body: "\0\0\0\0\u0002{}", signal });
  const reader = response.body!.getReader();
  let buffered = new Uint8Array(0);
  const read = async (length: number): Promise<Uint8Array<ArrayBuffer>> => {
    while (buffered.length < length) {
      const { value } = await reader.read();
      if (!value) throw new ApiError("The connection was lost.", { code: "unavailable" });
      buffered = Uint8Array.from([...buffered, ...value]);
    }
    const bytes = buffered.slice(0, length);
    buffered = buffered.subarray(length);
    return bytes;
  };
  for (;;) {
    const header = new DataView((await read(HEADER_BYTES)).buffer);
    const message = JSON.parse(new TextDecoder().decode(await read(header.getUint32(1))));
    if (header.getUint8(0) !== END_OF_STREAM) yield message;
    else if (message.error) throw new ApiError(message.error.message, message.error);
    else return;
  }
}
