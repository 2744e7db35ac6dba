import type { NodeId } from "./entry.ts";
import { advanceCommit } from "./leader.ts";
import type { AppendRejection, AppendResponse, HeartbeatResponse } from "./message.ts";
import type { Progress } from "./progress.ts";
import type { RaftState } from "./raft-state.ts";
import { confirmReads } from "./reads.ts";
import { sendAppend, sendAppends, sendSnapshot } from "./replication.ts";
import { continueTransfer } from "./transfer.ts";

/**
 * This module handles the responses that the leader receives from its followers during log
 * replication (Raft §5.3).
 */

export function stepAppendResponse(raft: RaftState, response: AppendResponse): void {
  const progress = raft.progress.get(response.from);
  if (!progress || response.matchIndex > raft.log.lastIndex) return;
  if (!acceptResponse(raft, progress, response)) return;
  if (response.rejection) {
    stepRejection(raft, progress, response.from, response.rejection);
    return;
  }
  const hasAdvanced = progress.acknowledge(response.matchIndex);
  if (progress.state === "probe" || (progress.state === "snapshot" && hasAdvanced)) {
    if (progress.matchIndex >= raft.log.start.index) progress.becomeReplicate();
  }
  if (hasAdvanced) advanceCommit(raft);
  if (raft.role !== "leader") return;
  sendAppends(raft, response.from, progress, false);
  continueTransfer(raft, response.from, progress);
}

export function stepHeartbeatResponse(raft: RaftState, response: HeartbeatResponse): void {
  const progress = raft.progress.get(response.from);
  if (!progress || !acceptResponse(raft, progress, response)) return;
  progress.readId = Math.max(progress.readId, response.readId);
  progress.isPaused = false;
  // If the follower is behind, an earlier Append may have been lost. Send another Append, even an
  // empty one, so that the response tells us which entries are missing.
  if (progress.matchIndex < raft.log.lastIndex) {
    if (progress.state === "replicate") sendAppend(raft, response.from, progress, []);
    else sendAppends(raft, response.from, progress, true);
  }
  confirmReads(raft);
}

/** Called when the transport could not reach `node`. */
export function notePeerUnreachable(raft: RaftState, node: NodeId): void {
  const progress = raft.progress.get(node);
  if (progress?.state === "replicate") progress.becomeProbe(progress.matchIndex + 1);
}

/**
 * Falls back to sending a snapshot to `node`. This is called when the entries for an Append cannot
 * be loaded, because log compaction has already removed them.
 */
export function noteRangeGone(raft: RaftState, node: NodeId): void {
  const progress = raft.progress.get(node);
  if (progress) sendSnapshot(raft, node, progress);
}

/**
 * Records that a snapshot transfer has ended. Replication stays paused until the follower next
 * responds to a heartbeat.
 *
 * @param isSent - whether the transfer succeeded, in which case the follower is caught up to
 *   `index`.
 */
export function noteSnapshotSent(raft: RaftState, node: NodeId, index: number, isSent: boolean): void {
  const progress = raft.progress.get(node);
  if (progress?.state !== "snapshot") return;
  progress.becomeProbe(isSent ? index + 1 : progress.matchIndex + 1);
  progress.isPaused = true;
}

/**
 * Handles a rejected Append by probing again from an earlier index. The follower's hint is the
 * highest index at which the two logs could still match. It lets us skip whole terms instead of
 * backing up one entry at a time.
 */
function stepRejection(
  raft: RaftState,
  progress: Progress,
  node: NodeId,
  { index, hintIndex, hintTerm }: AppendRejection,
): void {
  const isStale =
    progress.state === "snapshot" ||
    index <= progress.matchIndex ||
    (progress.state === "probe" && index !== progress.nextIndex - 1);
  if (isStale) return;
  progress.becomeProbe(raft.log.lastAtMost(hintTerm, hintIndex) + 1);
  sendAppends(raft, node, progress, true);
}

/**
 * Checks whether a peer's response can be trusted, and if so, marks the peer as active.
 *
 * @returns false if the response must be ignored, either because it was sent before the peer's
 *   latest restart, or because the peer lost acknowledged entries in a restart.
 */
function acceptResponse(
  raft: RaftState,
  progress: Progress,
  { bootId, lastIndex }: AppendResponse | HeartbeatResponse,
): boolean {
  if (bootId < progress.bootId) return false;
  if (bootId > progress.bootId) {
    progress.bootId = bootId;
    if (lastIndex < progress.matchIndex) {
      progress.hasRegressed = true;
      raft.alarms.push("peer-log-regression");
    }
  }
  if (progress.hasRegressed) return false;
  progress.noteHeard();
  return true;
}
