import { formatBytes } from "@hearth/reports/text/numbers";
import { formatClock, formatDate } from "@hearth/reports/text/times";
import type { ComponentChildren } from "preact";

import type { BlockSummary } from "./page-data.ts";

/** A table's column. The class `num` aligns it to the right, and `prose` lets its text wrap. */
export type Column<Row> = readonly [
  title: string,
  cell: (row: Row) => ComponentChildren,
  style?: "num" | "prose" | undefined,
];

/** The columns that say what a block contains. They are empty if that is unknown. */
export const BLOCK_COLUMNS: readonly Column<Partial<BlockSummary>>[] = [
  [
    "Services",
    ({ holds }) => holds?.map(({ tenant, services }) => `${tenant}: ${services.join(", ")}`).join("; "),
    "prose",
  ],
  ["From", ({ fromMs }) => timeText(fromMs)],
  ["Until", ({ untilMs }) => timeText(untilMs)],
  ["Bytes", ({ sizeBytes }) => sizeBytes && formatBytes(sizeBytes), "num"],
];

/** Formats Unix milliseconds, such as "2026-01-01 14:30:15". Returns "" if there is no time. */
export function timeText(unixMs: string | number | undefined): string {
  return unixMs ? `${formatDate(Number(unixMs))} ${formatClock(Number(unixMs), true)}` : "";
}
