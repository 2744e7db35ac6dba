import { rollupPeriodOf, type TimeSpan } from "@hearth/block";
import { atOnce } from "@hearth/runtime";

import { Violation } from "../../libs/raft-node/test/simulation/violation.ts";
import { type MatchingBlock, queryMetadata } from "../../services/metastore/src/state/metadata-query.ts";
import type { MetastoreState } from "../../services/metastore/src/state/metastore-state.ts";
import type { BlockObject } from "./blocks.ts";
import { isCovered, timeOfRow } from "./rows.ts";

/**
 * Starts two queries, with and without rollups. The returned function finishes them, checks that
 * they see the same rows (invariant P12), and tells whether a rollup was used.
 */
export function startRollupCheck(
  { index, deletions }: MetastoreState,
  tenant: string,
  objectOf: (id: string) => BlockObject,
  window: TimeSpan = { startMs: 0, endMs: Infinity },
): () => boolean {
  const query = { tenants: [tenant], startMs: 0, endMs: Infinity, predicates: [] };
  const plain = queryMetadata(index, deletions.scopes, query);
  const windowed = queryMetadata(index, deletions.scopes, {
    ...query,
    rollups: { ...window, except: new Set() },
  });
  const stored = ({ partition, row }: MatchingBlock) => objectOf(partition.idOf(row)).rows.get(tenant)!;
  const visible = (block: MatchingBlock) =>
    stored(block).filter((row) => !block.deletions.some((deletion) => isCovered(row, deletion)));
  return () => {
    const blocks = atOnce(windowed);
    const rollups = blocks.filter(({ kind }) => kind.type === "rollup");
    const periods = rollups.map(({ kind, partition, row }) =>
      rollupPeriodOf(kind, partition.minTimeOf(row))!,
    );
    if (periods.some((a) => periods.some((b) => a !== b && a.startMs < b.endMs && b.startMs < a.endMs)))
      throw new Violation("P12", `rollups of ${tenant} overlap`);
    const isServed = (row: number): boolean =>
      isIn(row, window) && periods.some((period) => isIn(row, period));
    const have = new Set([
      ...rollups.flatMap(stored).filter(isServed),
      ...blocks
        .filter((block) => block.kind.type !== "rollup")
        .flatMap(visible)
        .filter((row) => !isServed(row)),
    ]);
    const want = new Set(atOnce(plain).flatMap(visible));
    const wrong = [...have, ...want].find((row) => have.has(row) !== want.has(row));
    if (wrong !== undefined)
      throw new Violation("P12", `rollups of ${tenant} ${have.has(wrong) ? "add" : "lose"} row ${wrong}`);
    return rollups.length > 0;
  };
}

export function isIn(row: number, { startMs, endMs }: TimeSpan): boolean {
  return timeOfRow(row) >= startMs && timeOfRow(row) < endMs;
}
