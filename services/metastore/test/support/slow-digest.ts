import { ByteReader, ByteWriter } from "@hearth/columns";
import { hashLeftOut } from "../../src/compaction/left-out-blocks.ts";
import { hashNote } from "../../src/compaction/block-notes.ts";
import { hashJob } from "../../src/compaction/job-table.ts";
import { hashTombstone, hashWatermark } from "../../src/block-index/tombstones.ts";
import { hashCandidate } from "../../src/compaction/orphan-watch.ts";
import { hashDeletion } from "../../src/deletions/deletion.ts";
import { hashClaim, isClaim } from "../../src/state/owner-claim.ts";
import type { MetastoreState, StateCapture } from "../../src/state/metastore-state.ts";
import { DigestSum, ELEMENT, ElementHash, type HashWords } from "../../src/encoding/state-digest.ts";

/**
 * A slow reference implementation of the state digest. It takes a snapshot of the state, hashes
 * every element from scratch, and adds up the hashes.
 */
export function slowDigest(state: MetastoreState): string {
  const { partitions, lastLogTimeNanos, wallMs, compaction, deletions, ownerClaim } = state.capture();
  const top = partitions.map(([number, partition]) =>
    element(ELEMENT.partition)
      .integer(number)
      .words(sumOf([...rowsOf(partition), ...tenantsOf(partition)]))
      .end(),
  );
  const stamp = element(ELEMENT.stamp).text(String(lastLogTimeNanos)).integer(wallMs).end();
  return sumOf([
    ...top,
    stamp,
    ...compactionOf(compaction),
    ...deletionsOf(deletions),
    ...[ownerClaim].filter(isClaim).map((claim) => hashClaim(new ElementHash(), claim)),
  ]).toString();
}

function deletionsOf({ lastNumber, deletions }: StateCapture["deletions"]): HashWords[] {
  if (lastNumber === 0) return [];
  const known = sumOf(deletions.map((deletion) => hashDeletion(new ElementHash(), deletion)));
  return [element(ELEMENT.deletions).integer(lastNumber).words(known).end()];
}

function compactionOf(compaction: StateCapture["compaction"]): HashWords[] {
  const leftOut = compaction.leftOut.map((block) => hashLeftOut(new ElementHash(), block));
  return [...jobsOf(compaction), ...leftOut, ...orphansOf(compaction.orphans)];
}

function orphansOf({ sinceMs, candidates }: StateCapture["compaction"]["orphans"]): HashWords[] {
  if (sinceMs === undefined) return [];
  const sum = sumOf(candidates.map((candidate) => hashCandidate(new ElementHash(), candidate)));
  return [element(ELEMENT.orphanWatch).integer(sinceMs).words(sum).end()];
}

function jobsOf({
  lastNumber,
  rebuildRequests,
  jobs,
  notes,
  tombstones,
}: StateCapture["compaction"]): HashWords[] {
  const fresh = (): ElementHash => new ElementHash();
  const whole = element(ELEMENT.compaction)
    .integer(lastNumber)
    .integer(rebuildRequests)
    .words(sumOf(jobs.map((job) => hashJob(fresh(), job))))
    .words(sumOf(notes.map(([id, note]) => hashNote(fresh(), id, note))))
    .words(
      sumOf([
        ...Array.from(tombstones.all(), (tombstone) => hashTombstone(fresh(), tombstone)),
        ...tombstones.watermarks.map((watermark) => hashWatermark(fresh(), watermark)),
      ]),
    );
  return [whole.end()];
}

type Capture = StateCapture["partitions"][number][1];

function rowsOf(capture: Capture): HashWords[] {
  const { partition } = capture;
  return [...partition.rows(capture)].map((row) => {
    const out = new ByteWriter();
    const descriptors: HashWords[] = [];
    partition.encodeRow(row, (descriptor) => descriptors.push(descriptor), out);
    const reader = new ByteReader(out.written());
    const hash = element(ELEMENT.row);
    for (let word = 0; word < 4; word++) hash.word(reader.uint32());
    for (const descriptor of descriptors) hash.words(descriptor);
    return hash.bytes(reader.bytes(reader.integer())).end();
  });
}

function tenantsOf({ lastIngest }: Capture): HashWords[] {
  return lastIngest.map(([tenant, lastIngestMs]) =>
    element(ELEMENT.lastIngest)
      .words(element(ELEMENT.lastIngest).text(tenant).end())
      .integer(lastIngestMs)
      .end(),
  );
}

function element(type: number): ElementHash {
  return new ElementHash().begin(type);
}

function sumOf(elements: readonly HashWords[]): DigestSum {
  const sum = new DigestSum();
  for (const one of elements) sum.add(one);
  return sum;
}
