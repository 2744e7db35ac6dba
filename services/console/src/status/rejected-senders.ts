import type { RejectedSender } from "@hearth/proto/hearth/v1";

const MAX_SENDERS = 100;

/** Adds up what several distributors have seen of each sender. The most recent ones come first. */
export function mergeRejectedSenders(senders: readonly RejectedSender[]): RejectedSender[] {
  const newestFirst = senders.toSorted((a, b) => Number(b.lastTimeMs - a.lastTimeMs));
  const groups = Map.groupBy(newestFirst, ({ reason, tokenName, address, forwardedFor, userAgent }) =>
    JSON.stringify([reason, tokenName, address, forwardedFor, userAgent]),
  );
  return [...groups.values()]
    .slice(0, MAX_SENDERS)
    .map((group) => ({ ...group[0]!, count: group.reduce((sum, { count }) => sum + count, 0n) }));
}
