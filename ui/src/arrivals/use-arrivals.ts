/**
 * A message that one tab sends to the other tabs.
 *
 * Over HTTP/1.1, a browser opens at most six connections to a server, for all tabs together. Tabs
 * therefore share one stream. A tab broadcasts every update that it receives, and closes its own
 * stream for as long as broadcasts from an older tab keep coming. Web Locks would be simpler, but
 * browsers offer them only with HTTPS.
 */
import { useLayoutEffect, useState } from "preact/hooks";

import { may, useConfig } from "../api/config.ts";
import { after, openedAtMs } from "../browser/clock.ts";
import { followArrivals, MAX_SILENCE_MS, type ArrivalsFeed } from "./follow-arrivals.ts";

interface Broadcast {
  readonly openedAtMs: number;
  readonly feed: ArrivalsFeed;
}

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
