import { describe, expect, it } from "@jest/globals";
import {
  importedIdentity,
  planImport,
  type ImportFindings,
} from "../../../src/recovery/backup/plan-import.ts";
import { type HardState, firstIdentity } from "@hearth/raft-node";

const cluster = { clusterName: "metastore", nodeName: "b", initialPeers: ["b", "a"] };
const digest = "ab".repeat(32);
const snapshot = { digest, position: { index: 9, term: 4, chain: 77 } };
const empty: ImportFindings = {
  cluster,
  snapshot,
  hardState: { type: "absent" },
  logIsEmpty: true,
  snapshotIndexes: [],
};

function begunAs(identity: HardState["identity"]): ImportFindings["hardState"] {
  const value = { identity, term: 8, vote: "a/0", witness: { index: 100, chain: 1 } };
  return { type: "valid", value };
}

const fresh = begunAs(firstIdentity({ name: "metastore", peers: ["a", "b"], nodeName: "b" }));

describe("planImport", () => {
  it("keeps the log position, and creates its own members and identity", () => {
    const identity = importedIdentity(cluster, digest);
    expect(planImport(empty)).toEqual({
      type: "import",
      identity,
      membership: { voters: ["a/0", "b/0"], outgoing: [], learners: [] },
      hardState: { identity, term: 4, vote: undefined, witness: { index: 9, chain: 77 } },
    });
  });

  it.each<{ name: string; findings: Partial<ImportFindings>; want: object }>([
    {
      name: "an interrupted import is repeated",
      findings: { snapshotIndexes: [9] },
      want: { type: "import" },
    },
    {
      name: "nothing is left to do after the import, however long ago it was",
      findings: {
        hardState: begunAs(importedIdentity(cluster, digest)),
        logIsEmpty: false,
        snapshotIndexes: [50],
      },
      want: { type: "imported" },
    },
    {
      name: "a metastore that has started is not empty",
      findings: { hardState: fresh },
      want: { type: "refuse", reason: "the metastore is not empty" },
    },
    {
      name: "a metastore that started from another snapshot is not empty",
      findings: { hardState: begunAs(importedIdentity(cluster, "cd".repeat(32))) },
      want: { type: "refuse", reason: "the metastore is not empty" },
    },
    {
      name: "a metastore with an unreadable hard state is not empty",
      findings: { hardState: { type: "damaged" } },
      want: { type: "refuse", reason: "the metastore is not empty, and its hard state is damaged" },
    },
    {
      name: "a metastore with a log but no hard state is not empty",
      findings: { logIsEmpty: false },
      want: { type: "refuse", reason: "the metastore is not empty: it has a log" },
    },
    {
      name: "a metastore with snapshots is not empty",
      findings: { snapshotIndexes: [12, 9] },
      want: { type: "refuse", reason: "the metastore is not empty: it has snapshots" },
    },
  ])("$name", ({ findings, want }) => {
    expect(planImport({ ...empty, ...findings })).toMatchObject(want);
  });
});

describe("importedIdentity", () => {
  const original = importedIdentity(cluster, digest).clusterId;

  it("creates one cluster for nodes with the same peers and the same snapshot", () => {
    const other = { ...cluster, nodeName: "a", initialPeers: ["a", "b"] };
    expect(importedIdentity(other, digest)).toMatchObject({ clusterId: original, nodeId: "a/0" });
    expect(original).toMatch(/^[0-9a-f]{32}$/u);
  });

  it.each([
    { name: "from another snapshot", other: importedIdentity(cluster, "cd".repeat(32)).clusterId },
    {
      name: "with other peers",
      other: importedIdentity({ ...cluster, initialPeers: ["b"] }, digest).clusterId,
    },
    {
      name: "that started empty",
      other: firstIdentity({ name: "metastore", peers: ["a", "b"], nodeName: "b" }).clusterId,
    },
  ])("creates another cluster than a node $name", ({ other }) => {
    expect(other).not.toBe(original);
  });
});
