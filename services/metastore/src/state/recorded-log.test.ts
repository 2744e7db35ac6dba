/**
 * A log must mean the same to every build that supports its version. If a digest differs here, a
 * restarted node would diverge: undo the change, or raise `STATE_VERSION` and run `record-log.ts`.
 */
import { readFileSync } from "node:fs";
import { type DescMessage, fromBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import { CommandSchema, DecisionSchema } from "@hearth/proto/hearth/metastore/v1";
import { TOMBSTONE_CAUSES } from "../block-index/tombstone-records.ts";
import { decisionToWire } from "../compaction/decision-codec.ts";
import { DROP_CAUSES, NOTES, WORKS } from "../compaction/decision.ts";
import { decodeCommand, STATE_VERSION, STATE_VERSIONS } from "./command-codec.ts";
import { DeletingState } from "../../test/support/deleting-state.ts";

const { oldest, newest } = STATE_VERSIONS;
const VERSIONS = Array.from({ length: newest - oldest + 1 }, (_, n) => oldest + n);

/** Each line has the digest after a command, and the command in base64. */
function recording(version: number): { digest: string; bytes: Uint8Array }[] {
  const lines = readFileSync(new URL(`../../test/state/recorded-log-${version}.txt`, import.meta.url), "utf8")
    .trim()
    .split("\n");
  return lines.map((line) => {
    const [digest = "", command = ""] = line.split(" ");
    return { digest, bytes: Uint8Array.from(Buffer.from(command, "base64")) };
  });
}

const kindsOf = ({ oneofs }: DescMessage) => new Set(oneofs[0]!.fields.map(({ localName }) => localName));

describe.each(VERSIONS)("the recorded log of version %i", (version) => {
  it.each([
    { name: "in one go", restarts: false },
    { name: "with a snapshot after each command", restarts: true },
  ])("gives the recorded digests $name", ({ restarts }) => {
    const run = new DeletingState();
    for (const [position, { digest, bytes }] of recording(version).entries()) {
      run.apply(bytes);
      if (restarts) run.restart();
      expect({ line: position + 1, digest: run.state.digest() }).toEqual({ line: position + 1, digest });
    }
  });
});

describe("the newest recorded log", () => {
  const run = new DeletingState();
  const { index, compaction, deletions } = run.state;
  const entries = recording(STATE_VERSION).map(({ bytes }) => {
    const tombstoned = [...compaction.tombstones.all()];
    const [command, result] = [decodeCommand(bytes), run.apply(bytes)];
    const skipped =
      result.type === "decisions-recorded" ? result.skipped.map(({ position }) => position) : [];
    const decisions = command.type === "record-decisions" ? command.decisions : [];
    return {
      wire: fromBinary(CommandSchema, bytes),
      result,
      skipped,
      applied: decisions.filter((_, position) => !skipped.includes(position)),
      revived: tombstoned.filter(({ id }) => index.has(id)),
    };
  });
  const applied = entries.flatMap((entry) => entry.applied);

  it("has every kind of command, and none is rejected", () => {
    expect(new Set(entries.map(({ wire }) => wire.body.case))).toEqual(kindsOf(CommandSchema));
    expect(entries.map(({ result }) => result.type)).not.toContain("rejected");
  });

  it("applies every kind of decision", () => {
    expect(new Set(applied.map((decision) => decisionToWire(decision).case))).toEqual(
      kindsOf(DecisionSchema),
    );
  });

  it.each([
    ...[...DROP_CAUSES, ...TOMBSTONE_CAUSES].map((cause) => ({ cause })),
    ...NOTES.map((note) => ({ note })),
    ...WORKS.map((work) => ({ work })),
  ])("applies a decision with %j", (fields) => {
    expect(applied).toContainEqual(expect.objectContaining(fields));
  });

  it.each([
    { name: "a stale decision", found: entries.flatMap(({ skipped }) => skipped) },
    { name: "a revival", found: entries.flatMap(({ revived }) => revived) },
    {
      name: "a step of the clock",
      found: entries.filter(({ wire }) => wire.clockOffsetMs !== entries[0]!.wire.clockOffsetMs),
    },
    { name: "a resumed deletion", found: [...deletions.table.inForce()].filter(({ closedMs }) => closedMs) },
    { name: "a split deletion", found: [...deletions.table.all()].filter(({ replaces }) => replaces > 0) },
  ])("has $name", ({ found }) => {
    expect(found).not.toHaveLength(0);
  });
});
