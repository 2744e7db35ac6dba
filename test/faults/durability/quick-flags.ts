import { writeFileSync } from "node:fs";

import { goldenFlags } from "../../support/server-process.ts";

/**
 * Configuration that makes compaction and cleanup run within seconds instead of minutes or hours.
 * The more often these operations run, the more likely a crash is to interrupt one.
 */
const SETTINGS = `
metastore:
  levels:
    - { maxblocks: 5, maxage: 1s }
    - { maxblocks: 3, maxage: 3s }
    - { maxblocks: 3, maxage: 6s }
  cleanupdelay: 4s
`;

/**
 * How long an unregistered object is kept before it is removed as an orphan. Even on a busy
 * machine, this must give a segment writer enough time to write a dead letter after uploading a
 * segment.
 */
export const ORPHAN_GRACE_MS = 15_000;

/**
 * Returns the flags shared by all processes in a durability test.
 *
 * @param dir - the data directory. This function writes a configuration file next to it.
 */
export function durabilityFlags(dir: string): readonly string[] {
  const file = `${dir}-settings.yaml`;
  writeFileSync(file, SETTINGS);
  return [
    ...goldenFlags,
    `-config.file=${file}`,
    "-segment-writer.segment-duration=60ms",
    "-metastore.raft.snapshot-threshold=8",
    "-metastore.raft.snapshot-interval=1s",
    "-metastore.raft.trailing-logs=4",
    "-metastore.compaction-job-lease-duration=2s",
    "-metastore.index.dlq-recovery-check-interval=500ms",
    "-metastore.index.orphan-sweep-interval=1s",
    `-metastore.index.orphan-grace-period=${ORPHAN_GRACE_MS}ms`,
    // By default, the metastore keeps orphans that might predate its index. These test runs are so
    // short that every orphan falls into that category, so nothing would be removed without this
    // flag.
    "-metastore.index.orphan-include-old=true",
    "-compaction-worker.start-delay=0s",
    "-compaction-worker.job-poll-interval=300ms",
  ];
}
