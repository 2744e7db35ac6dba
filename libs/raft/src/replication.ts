import { entrySizeBytes, type LogEntry, type NodeId } from "./entry.ts";
import type { Progress } from "./progress.ts";
import type { RaftState } from "./raft-state.ts";

/**
 * Implements the leader's side of log replication (Raft §5.3): sending entries, heartbeats and
 * snapshots to followers.
 */

export function broadcastAppend(raft: RaftState, options: { evenEmpty?: boolean } = {}): void {
  for (const [node, progress] of raft.progress) {
    sendAppends(raft, node, progress, options.evenEmpty === true);
  }
}

/**
 * Sends a heartbeat to every peer. Heartbeats assert this node's leadership, carry the commit
 * index, and ask the peers to confirm pending reads.
 */
export function sendHeartbeats(raft: RaftState): void {
  raft.heartbeatElapsedTicks = 0;
  raft.reads.noteSent();
  for (const [node, progress] of raft.progress) {
    raft.immediate.push({
      type: "heartbeat",
      from: raft.id,
      to: node,
      term: raft.term,
      commit: Math.min(progress.matchIndex, raft.commit),
      readId: raft.reads.roundId,
    });
  }
}

/**
 * Sends a peer the entries that it is missing, without exceeding the limit on in-flight Appends.
 *
 * @param evenEmpty - whether to send an empty Append if there are no entries to send.
 */
export function sendAppends(raft: RaftState, node: NodeId, progress: Progress, evenEmpty: boolean): void {
  let mayBeEmpty = evenEmpty;
  while (!progress.isPaused && progress.state !== "snapshot" && !progress.isWindowFull) {
    if (progress.nextIndex > raft.log.lastIndex && !mayBeEmpty) return;
    mayBeEmpty = false;
    const { state } = progress;
    if (!sendNextAppend(raft, node, progress) || state === "probe") return;
  }
}

export function sendAppend(
  raft: RaftState,
  node: NodeId,
  progress: Progress,
  entries: readonly LogEntry[],
  rangeEnd?: number,
): void {
  const prev = raft.log.position(progress.nextIndex - 1);
  if (!prev) {
    sendSnapshot(raft, node, progress);
    return;
  }
  raft.immediate.push({
    type: "append",
    from: raft.id,
    to: node,
    term: raft.term,
    prev,
    commit: raft.commit,
    entries,
    rangeEnd,
  });
  const lastIndex = rangeEnd === undefined ? prev.index + entries.length : rangeEnd - 1;
  if (lastIndex === prev.index && progress.state === "replicate") return;
  progress.noteSent(lastIndex, rangeEnd === undefined ? sizeOf(entries) : raft.settings.maxAppendBytes);
}

/**
 * Asks the driver (the code that does the I/O) to send a snapshot to a peer. Does nothing if the
 * peer hasn't responded recently, because the transfer would probably fail.
 */
export function sendSnapshot(raft: RaftState, node: NodeId, progress: Progress): void {
  if (!progress.isActive || progress.state === "snapshot") return;
  progress.becomeSnapshot();
  raft.immediate.push({
    type: "install-snapshot",
    from: raft.id,
    to: node,
    term: raft.term,
    snapshot: undefined,
  });
}

/**
 * Sends the next batch of entries to a peer. If log compaction has removed those entries, falls
 * back to a snapshot and returns false.
 */
function sendNextAppend(raft: RaftState, node: NodeId, progress: Progress): boolean {
  const { log } = raft;
  if (progress.nextIndex <= log.start.index) {
    sendSnapshot(raft, node, progress);
    return false;
  }
  const entries = entriesFrom(raft, progress.nextIndex);
  if (entries) {
    sendAppend(raft, node, progress, entries);
    return true;
  }
  const rangeEnd = Math.min(log.lastIndex + 1, progress.nextIndex + raft.settings.maxAppendEntries);
  sendAppend(raft, node, progress, [], rangeEnd);
  return true;
}

/**
 * Returns as many entries as fit in one Append, starting at `index`. Returns undefined if they are
 * no longer in memory.
 */
function entriesFrom(raft: RaftState, index: number): LogEntry[] | undefined {
  const { maxAppendEntries, maxAppendBytes } = raft.settings;
  const end = Math.min(raft.log.lastIndex + 1, index + maxAppendEntries);
  const entries = raft.log.entries(index, end);
  let sizeBytes = 0;
  const cut = entries?.findIndex(
    (entry, at) => (sizeBytes += entrySizeBytes(entry)) > maxAppendBytes && at > 0,
  );
  return cut === undefined || cut < 0 ? entries : entries?.slice(0, cut);
}

function sizeOf(entries: readonly LogEntry[]): number {
  return entries.reduce((sum, entry) => sum + entrySizeBytes(entry), 0);
}
