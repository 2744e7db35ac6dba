import { describe, expect, it } from "@jest/globals";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { blockMetaToWire, DAILY, kindOfLevel } from "@hearth/block";
import { deletionToWire } from "@hearth/block/deletions";
import {
  PollJobsRequestSchema,
  PollJobsResponseSchema,
  SourceFaultKind,
} from "@hearth/proto/hearth/metastore/v1";

import { blockMeta } from "../../test/support/jobs.ts";
import { compacted, failure, type JobOutcome, REMOVED, RETURNED } from "../jobs/job.ts";
import { decodePollResponse, encodePoll, reportSizeBytes } from "./poll-codec.ts";

const claim = { job: 7, token: 12 };
const wireClaim = { job: 7n, token: 12n };
const output = blockMeta({ id: "01J2VJQPYDC160REPAD2VN88XN", kind: kindOfLevel(1) });
const origin = { sources: ["01J2VJQPYDC160REPAD2VN88XM"], outputCount: 1 };

const deletion = {
  number: 8,
  tenant: "acme",
  matchers: [{ name: "pod", operator: "=~" as const, value: "a.*" }],
  startMs: 5,
  endMs: 6,
};

describe("encodePoll", () => {
  it("names the held jobs and the free capacity", () => {
    const poll = { jobCapacity: 2, jobMemoryBytes: 300, held: [claim], reports: [] };
    expect(encodePoll("worker-1", poll)).toMatchObject({
      worker: "worker-1",
      jobCapacity: 2,
      jobMemoryBytes: 300n,
      held: [wireClaim],
    });
  });

  it.each<{ outcome: JobOutcome; want: object }>([
    {
      outcome: compacted([{ ...output, origin }], {
        duplicateRows: 3,
        deletedRows: new Map([["acme", 5]]),
        summedRows: 7,
      }),
      want: {
        case: "compacted",
        value: {
          outputs: [{ id: output.id, level: 1 }],
          duplicateRows: 3n,
          deletedRows: [{ tenant: "acme", rows: 5n }],
          summedRows: 7n,
        },
      },
    },
    { outcome: REMOVED, want: { case: "deleted" } },
    { outcome: RETURNED, want: { case: "returned" } },
    {
      outcome: failure("bad_input", "why", [
        { block: "A", kind: "missing", reason: "gone" },
        { block: "B", kind: "corrupt", reason: "bad" },
      ]),
      want: {
        case: "failed",
        value: {
          reason: "why",
          faults: [
            { block: "A", kind: SourceFaultKind.MISSING, reason: "gone" },
            { block: "B", kind: SourceFaultKind.CORRUPT, reason: "bad" },
          ],
        },
      },
    },
  ])("reports a job that ended as $outcome.case", ({ outcome, want }) => {
    const poll = { jobCapacity: 0, jobMemoryBytes: 0, held: [], reports: [{ claim, outcome }] };
    const bytes = toBinary(PollJobsRequestSchema, encodePoll("worker-1", poll));
    const [report] = fromBinary(PollJobsRequestSchema, bytes).reports;
    expect(report).toMatchObject({ claim: wireClaim, outcome: want });
    expect(reportSizeBytes({ claim, outcome })).toBeLessThan(bytes.length);
  });
});

it("encodePoll omits the sources of an output", () => {
  const dropped = { duplicateRows: 0, deletedRows: new Map<string, number>(), summedRows: 0 };
  const outcome = compacted([{ ...output, origin }], dropped);
  const bare = compacted([output], dropped);
  expect(reportSizeBytes({ claim, outcome })).toBe(reportSizeBytes({ claim, outcome: bare }));
});

it("encodePoll includes the deletions that were applied to an output", () => {
  const outputs = [{ ...output, origin: { ...origin, deletionsApplied: 9 } }];
  const dropped = { duplicateRows: 0, deletedRows: new Map<string, number>(), summedRows: 0 };
  const outcome = compacted(outputs, dropped);
  const poll = { jobCapacity: 0, jobMemoryBytes: 0, held: [], reports: [{ claim, outcome }] };
  expect(encodePoll("worker-1", poll)).toMatchObject({
    reports: [{ outcome: { value: { outputs: [{ origin: { sources: [], deletionsApplied: 9n } }] } } }],
  });
});

describe("decodePollResponse", () => {
  it("reads jobs, revoked claims and rejections", () => {
    const response = create(PollJobsResponseSchema, {
      compactions: [
        {
          claim: wireClaim,
          shard: 3,
          level: 1,
          sources: [blockMetaToWire(output)],
          deletions: [deletionToWire(deletion)],
          deletionsApplied: 9n,
          isRewrite: true,
        },
        { claim: { job: 11n, token: 4n }, shard: 3, level: 3, outputLevel: 4 },
      ],
      deletions: [
        {
          claim: { job: 8n, token: 1n },
          objects: [{ block: "A", tenant: "acme", shard: 2, level: 1 }],
          replacements: [{ block: "B", tenant: "acme", shard: 2, level: 2, sizeBytes: 9n }],
        },
      ],
      revoked: [{ job: 9n, token: 2n }],
      rejections: [{ claim: { job: 10n, token: 3n }, reason: "too late" }],
      leaseMs: 15_000n,
    });
    expect(decodePollResponse(response)).toEqual({
      jobs: [
        {
          type: "compaction",
          claim,
          shard: 3,
          kind: kindOfLevel(1),
          sources: [output],
          deletions: { list: [deletion], upTo: 9, isRewrite: true },
          targetKind: undefined,
          maxFormatVersion: 6,
        },
        {
          type: "compaction",
          claim: { job: 11, token: 4 },
          shard: 3,
          kind: kindOfLevel(3),
          sources: [],
          deletions: { list: [], upTo: 0, isRewrite: false },
          targetKind: DAILY,
          maxFormatVersion: 6,
        },
        {
          type: "object removal",
          claim: { job: 8, token: 1 },
          objects: [{ id: "A", tenant: "acme", shard: 2, kind: kindOfLevel(1) }],
          replacements: [{ id: "B", tenant: "acme", shard: 2, kind: kindOfLevel(2), sizeBytes: 9 }],
        },
      ],
      unreadable: [],
      revoked: [{ job: 9, token: 2 }],
      rejections: [{ claim: { job: 10, token: 3 }, reason: "too late" }],
      leaseMs: 15_000,
    });
  });

  it("does not start a job with a source of a newer format", () => {
    const sources = [{ ...blockMetaToWire(output), formatVersion: 7 }];
    const response = create(PollJobsResponseSchema, { compactions: [{ claim: wireClaim, sources }] });
    expect(decodePollResponse(response)).toMatchObject({
      jobs: [],
      unreadable: [{ claim, reason: expect.stringContaining("a newer version") }],
    });
  });

  it("reports a job with unreadable metadata separately", () => {
    const sources = [{ ...blockMetaToWire(output), tenant: 99 }];
    const good = { claim: { job: 8n, token: 1n } };
    const response = create(PollJobsResponseSchema, { compactions: [{ claim: wireClaim, sources }, good] });
    const { jobs, unreadable } = decodePollResponse(response);
    expect(jobs).toHaveLength(1);
    expect(unreadable).toEqual([{ claim, reason: expect.stringContaining("unknown string") }]);
  });
});
