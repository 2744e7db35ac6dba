// Stores the profiles of made-up senders in real blocks, behind the real frontend and backend.
import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { blockMetaToWire } from "@hearth/block";
import { InvokeRequestSchema } from "@hearth/proto/hearth/query/v1";
import type { SelectSeriesRequestSchema, SelectSeriesResponse } from "@hearth/proto/querier/v1";
import { CLIENT_ACCEPT } from "@hearth/reports/text/api";
import { HOUR_MS } from "@hearth/runtime/time-units";
import type { RowSketch } from "@hearth/testing";

import { leafRequestFromWire } from "../../../services/query-backend/src/validate-request.ts";
import {
  mergedOnce,
  mergedTo,
  runQueries,
  segment,
} from "../../../services/query-backend/test/support/query-blocks.ts";
import {
  querierClient,
  START_MS,
  type TestFrontend,
  testFrontend,
} from "../../../services/query-frontend/test/fakes.ts";
import { withFindings } from "../findings/with-findings.ts";

export const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
export const HEAP = "memory:inuse_space:bytes:space:bytes";
/** The tests give all times in seconds after this one. */
const ORIGIN_MS = Math.floor(START_MS / HOUR_MS - 5) * HOUR_MS;

export interface Sender {
  readonly type: string;
  readonly times: readonly number[];
  /** The total of each profile. */
  readonly value: number;
  readonly duration?: number;
  readonly labels?: Readonly<Record<string, string>>;
  /** Senders with the same number are parts of one process's profiles. By default, all differ. */
  readonly process?: number;
}

export interface Storage {
  /** The daily and downsampled levels that the blocks pass through. */
  readonly levels?: readonly number[];
  readonly leafBytes?: number;
  readonly seriesAsPyroscope?: boolean;
}

export interface Zoom {
  readonly from: number;
  readonly to: number;
  readonly step: number;
  /** Whether our UI asks, rather than Grafana. */
  readonly isOwn?: boolean;
  readonly more?: Omit<MessageInitShape<typeof SelectSeriesRequestSchema>, "$typeName" | "$unknown">;
}

export function every(interval: number, from: number, to: number): number[] {
  return Array.from({ length: Math.ceil((to - from) / interval) }, (_, i) => from + i * interval);
}

export function timeMsOf(seconds: number): number {
  return ORIGIN_MS + Math.round(1000 * seconds);
}

export async function store(
  senders: readonly Sender[],
  { levels = [], leafBytes = 2 ** 26, seriesAsPyroscope = false }: Storage = {},
): Promise<TestFrontend> {
  const rows = senders.flatMap(({ type, times, value, duration = 0, labels, process }, number) =>
    times.map((time): RowSketch => ({
      id: 32 * Math.floor(time) + (process ?? number),
      timeMs: timeMsOf(time),
      durationMs: 1000 * duration,
      ...(process !== undefined && { sender: 4 + 4 * process }),
      labels: { __profile_type__: type, service_name: "shop", ...labels },
      samples: [["main;work", BigInt(value)]],
    })),
  );
  let blocks = Array.from(
    Map.groupBy(rows, ({ timeMs }) => Math.floor(timeMs / 1_000_000)).values(),
    segment,
  );
  if (levels.length > 0) blocks = await mergedTo(1, blocks);
  for (const level of levels) blocks = await mergedOnce(blocks, level);
  const test = withFindings(testFrontend({ seriesAsPyroscope }, { leafBytes, workerMergeBytes: Infinity }));
  test.metastore.blocks = [blocks.map(({ meta }) => blockMetaToWire(meta))];
  test.backend.handler = async (request) => {
    const response = await runQueries(blocks, leafRequestFromWire(create(InvokeRequestSchema, request)));
    return response.reports[0]!.report;
  };
  return test;
}

/** Asks for the steps that lie between `from` and `to`. */
export function select(
  test: TestFrontend,
  type: string,
  { from, to, step, isOwn, more }: Zoom,
): Promise<SelectSeriesResponse> {
  const range = { start: BigInt(timeMsOf(from + step)), end: BigInt(timeMsOf(to)) };
  return querierClient(test).selectSeries(
    { ...more, ...range, profileTypeID: type, labelSelector: "{}", step },
    { headers: isOwn ? { accept: CLIENT_ACCEPT } : {} },
  );
}

/** Returns the value of the first series in each step, or NaN where it has no point. */
export async function chart(test: TestFrontend, type: string, zoom: Zoom): Promise<number[]> {
  const { from, to, step } = zoom;
  const values = Array<number>(Math.floor((to - from) / step)).fill(NaN);
  for (const { timestamp, value } of (await select(test, type, zoom)).series[0]?.points ?? [])
    values[(Number(timestamp) - timeMsOf(from + step)) / (1000 * step)] = value;
  return values;
}

/** Returns how far the values are from `wanted` at most, as a share of it. */
export function errorOf(values: readonly number[], wanted: number): number {
  return values.length === 0 ? NaN : Math.max(...values.map((value) => Math.abs(value / wanted - 1)));
}
