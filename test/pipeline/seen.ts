import { Sightings } from "../../libs/raft-node/test/simulation/sightings.ts";

/**
 * The scenarios that the simulation must cover. Each value is the minimum number of times that the
 * scenario must occur per 1,000 seeds.
 */
export const MUST_BE_SEEN = {
  "job reassigned after its lease ended": 200,
  "report of a worker that had lost its job refused": 200,
  "finished job reported again": 50,
  "job sent again after its response was lost": 200,
  "job failed and split": 50,
  "job halved": 100,
  "job set aside and assigned again": 200,
  "block quarantined": 200,
  "object removal failed and was retried": 50,
  "late registration found a tombstone": 50,
  "late registration found no object": 20,
  "late registration found a registered block": 50,
  "block below a watermark had no object": 100,
  "block below a watermark had its object": 100,
  "lookup overtaken by a removal": 50,
  "dead letter registered": 200,
  "node restarted": 200,
  "leader changed during a proposal": 100,
  "proposal with unknown outcome was lost": 20,
  "output overwritten by an identical one": 50,
  "orphan noted": 100,
  "output removed as an orphan": 20,
  "segment removed as an orphan": 60,
  "old unknown object kept": 20,
  "output of an unfinished job kept": 10,
  "orphan candidate was registered": 20,
  "registration of a removed orphan refused": 5,
  "client gave up before the response": 20,
  "repeated rows merged": 200,
  "worker stopped jobs after its leases ended": 50,
  "wall clock went back": 50,
  "commands applied during a metadata query": 100,
  "query ran during a compaction": 100,
  "deletion acknowledged": 400,
  "deletion request repeated": 50,
  "deletion done": 400,
  "deletion reopened by late data": 50,
  "deletion ended": 100,
  "deleted rows dropped by a merge": 200,
  "block rewritten": 200,
  "block with only deleted rows left the index": 200,
  "output of a job that did not know a deletion": 10,
  "job without outputs": 20,
  "query skipped deleted rows": 200,
  "lone block merged": 100,
  "block merged alone for lack of memory": 10,
  "tier jobs created": 100,
  "day block registered": 40,
  "gathered blocks summed": 20,
  "5m block registered": 100,
  "1h block registered": 100,
  "1h block made from 5m blocks": 20,
  "tier block rewritten": 20,
  "rows summed": 100,
  "sum refused after a deletion": 20,
  "rollup registered": 1_000,
  "rollup left for a new block": 500,
  "rollup left for a deletion": 50,
  "query used a rollup": 300,
  "rollup checked among mishaps": 200,
  "stale decision skipped": 50,
  "objects kept for a missing block": 50,
  "bucket replaced with an older copy": 200,
  "index replaced with an older copy": 200,
  "index lost": 100,
  "compacted block came back": 50,
  "start with a wrong clock": 200,
  "machine slept": 200,
  "period mistyped": 200,
  "deletion corrected": 10,
  "profiles expired": 100,
} as const;

export type Sight = keyof typeof MUST_BE_SEEN;

/** Counts how often each scenario in `MUST_BE_SEEN` occurs during simulation. */
export class Seen extends Sightings<Sight> {
  constructor() {
    super(MUST_BE_SEEN);
  }
}
