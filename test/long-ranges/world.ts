/**
 * A frontend and some backends in one thread, over blocks with tiny pages and with tiny budgets.
 */
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { blockMetaToWire, BlockWriter, MemoryPartSink, sumUpDay } from "@hearth/block";
import { type DataDeletion, deletionToWire } from "@hearth/block/deletions";

import { NotFoundError } from "@hearth/errors";
import { ProfileMerger } from "@hearth/profile";
import { QueryMetadataResponseSchema } from "@hearth/proto/hearth/metastore/v1";
import { InvokeRequestSchema, InvokeResponseSchema } from "@hearth/proto/hearth/query/v1";
import { AnalysisService } from "@hearth/proto/hearth/v1";
import { ResponseLimit } from "@hearth/runtime";
import type { Symbols } from "@hearth/symbols";
import { buildProfileColumns, type RowSketch } from "@hearth/testing";
import { settle } from "@hearth/tree";

import { never, sourceOf } from "../../libs/block/test/support/merge-fixture.ts";
import { executeLeaf, type LeafDeps } from "../../services/query-backend/src/execute-leaf.ts";
import { KnownFaults } from "../../services/query-backend/src/leaf/known-faults.ts";
import type { LeafReport } from "../../services/query-backend/src/leaf/leaf-request.ts";
import type { MemoryLimits } from "../../services/query-backend/src/leaf/memory-limits.ts";
import { SectionCache } from "../../services/query-backend/src/leaf/section-cache.ts";
import { SharedTables } from "../../services/query-backend/src/leaf/shared-tables.ts";
import { leafRequestFromWire, leafResponseToWire } from "../../services/query-backend/src/rpc/leaf-codec.ts";
import { logSegment, type StoredBlock } from "../../services/query-backend/test/support/query-blocks.ts";
import { encodeAnalysis } from "../../services/query-frontend/src/merge/analysis-answers.ts";
import {
  largestFunctions,
  overviewOf,
} from "../../services/query-frontend/src/queries/functions/answer/function-data.ts";
import { clientOf, querierClient, testFrontend } from "../../services/query-frontend/test/fakes.ts";

export interface Layout {
  readonly blocks: readonly { readonly level: number; readonly rows: readonly RowSketch[] }[];
  /** For each summary of a day, the positions of the blocks that were there when it was built. */
  readonly days: readonly (readonly number[])[];
  readonly backendCount: number;
  readonly limits: MemoryLimits;
  /** How many nodes the reports of a round may have together. */
  readonly roundNodes: number;
}

/** What can change while the blocks and the caches stay. */
export interface Circumstances {
  readonly deletions: readonly DataDeletion[];
  /** Whether there is a debug file. It gives every address the name {@link NATIVE_NAME}. */
  readonly hasDebugFile: boolean;
  readonly prefixes: readonly string[];
}

export const NATIVE_NAME = "native";

export function openWorld(layout: Layout, now: () => Circumstances) {
  const blocks = layout.blocks.filter(({ rows }) => rows.length > 0).map(storedBlock);
  const stored = new Map(blocks.map(({ meta, bytes }) => [meta.id, bytes]));
  const days = daySummaries(layout, stored);
  const reads: { id: string; offset: number; length: number }[] = [];
  const test = testFrontend({}, { leafBytes: 1, maxLeaves: layout.backendCount });
  const backends = Array.from({ length: layout.backendCount }, (): LeafDeps => ({
    cache: new SectionCache(2 ** 30),
    tables: new SharedTables(layout.limits),
    faults: new KnownFaults(test.clock),
    readAhead: 2,
    turns: { pass: async () => {} },
    openBlock: ({ id }) => ({
      read: async (offset, length) => {
        reads.push({ id, offset, length });
        if (!stored.has(id)) throw new NotFoundError(`no such object: block=${id}`);
        return stored.get(id)!.slice(offset, offset + length);
      },
    }),
    namer: {
      isEnabled: () => true,
      namingFor: async () =>
        now().hasDebugFile ? { key: "debug", apply: async (symbols) => named(symbols) } : undefined,
      reportFailure: () => {},
    },
  }));
  test.metastore.queryMetadata = async (request) =>
    create(QueryMetadataResponseSchema, {
      blocks: [...blocks, ...(request.daySummaries ? await days : [])].map(({ meta }) =>
        blockMetaToWire(meta),
      ),
      deletions: now().deletions.map((deletion) => deletionToWire(deletion)),
      blockDeletions: blocks.map((_, block) => ({ block, deletions: [...now().deletions.keys()] })),
    });
  let isLarge = false;
  const unreadableSummaries: string[] = [];
  test.backend.invoke = async (request, signal) => {
    const deps = backends[test.backend.requests.push(request) % backends.length]!;
    const answer = await executeLeaf(leafRequestFromWire(create(InvokeRequestSchema, request)), deps, signal);
    unreadableSummaries.push(...(answer.unreadableSummaries ?? []));
    const reports = answer.reports.map((report) =>
      isLarge && report.type === "usage" ? enlarged(report) : report,
    );
    return fromBinary(
      InvokeResponseSchema,
      toBinary(InvokeResponseSchema, leafResponseToWire({ ...answer, reports }, ResponseLimit.NONE)),
    );
  };
  const { merger, settings } = test.frontend;
  merger.warmUpAnalysis = () => {};
  merger.settle = async (round) => settle(round);
  merger.overview = async (input) => overviewOf(input);
  merger.largest = async (input) => largestFunctions(input);
  merger.analysis = async (task, format) => encodeAnalysis(task, format, ResponseLimit.NONE);
  const frontend = {
    ...test.frontend,
    settings: { ...settings, maxPartialResultsBytes: 64 * layout.roundNodes },
    tenantSetting: async () => JSON.stringify(now().prefixes),
  };
  return {
    querier: querierClient({ ...test, frontend }),
    analysis: clientOf(AnalysisService, { ...test, frontend }),
    unreadableSummaries,
    requests: test.backend.requests,
    bucket: { stored, reads, days, blockIds: blocks.map(({ meta }) => meta.id) },
    /** Makes selections seem so large that only a sample of them is read for statistics. */
    pretendLarge: (value: boolean) => void (isLarge = value),
  };
}

function enlarged(report: LeafReport & { type: "usage" }): LeafReport {
  const groups = report.usage.groups.map((group) => ({ ...group, profileCount: 300 }));
  return { type: "usage", usage: { ...report.usage, groups, valueCount: 700_000 } };
}

/** Builds the summaries of days, and adds their objects to `stored`. */
async function daySummaries(layout: Layout, stored: Map<string, Uint8Array>): Promise<StoredBlock[]> {
  const blocks = layout.blocks.filter(({ rows }) => rows.length > 0);
  const days: StoredBlock[] = [];
  for (const [number, positions] of layout.days.entries()) {
    const sources = blocks.flatMap((block, i) =>
      block.level === 3 && positions.includes(layout.blocks.indexOf(block))
        ? sourceOf(storedBlock(block, i))
        : [],
    );
    const limits = { least: { sizeBytes: 0, count: 2 }, memoryBytes: Infinity };
    const input = { sources, ...limits, firstPageNodes: 2, entropy: new Uint8Array(10).fill(number + 1) };
    const day =
      sources.length > 0 && (await sumUpDay({ ...input, openSink: () => new MemoryPartSink() }, never));
    if (day) days.push({ meta: day.meta, bytes: day.sink.build() });
  }
  for (const { meta, bytes } of days) stored.set(meta.id, bytes);
  return days;
}

function storedBlock({ level, rows }: Layout["blocks"][number], number: number): StoredBlock {
  const segment = logSegment(rows, number);
  if (level === 0) return segment;
  const sink = new MemoryPartSink();
  const writer = new BlockWriter({ tenant: "acme", shard: 1, level, createdBy: "" }, sink, {
    firstPageNodes: 2,
    pageValues: 8,
  });
  for (const [service, own] of Map.groupBy(rows, ({ labels }) => labels["service_name"]!)) {
    const merger = new ProfileMerger();
    merger.add(buildProfileColumns(own));
    writer.addDataset("acme", service, merger.build());
  }
  return { meta: writer.finish(segment.meta.id), bytes: sink.build() };
}

function named(symbols: Symbols): Symbols {
  const { strings, functions, locations, lines } = symbols;
  const bytes = Buffer.concat([strings.bytes.subarray(0, strings.offsets.at(-1)), Buffer.from(NATIVE_NAME)]);
  const text = strings.offsets.length - 1;
  const [firstLine, functionIndex, line] = [[0, 0], Array<number>(), Array<number>()];
  for (let at = 1; at < locations.mapping.length; at++) {
    const [first, end] = [locations.firstLine[at]!, locations.firstLine[at + 1]!];
    functionIndex.push(
      ...(first === end ? [functions.name.length] : lines.functionIndex.subarray(first, end)),
    );
    firstLine.push(line.push(...(first === end ? [0] : lines.line.subarray(first, end))));
  }
  return {
    ...symbols,
    strings: { bytes, offsets: Uint32Array.of(...strings.offsets, bytes.length) },
    functions: {
      name: Uint32Array.of(...functions.name, text),
      systemName: Uint32Array.of(...functions.systemName, text),
      filename: Uint32Array.of(...functions.filename, 0),
      startLine: Int32Array.of(...functions.startLine, 0),
    },
    locations: { ...locations, firstLine: Uint32Array.from(firstLine) },
    lines: { functionIndex: Uint32Array.from(functionIndex), line: Int32Array.from(line) },
  };
}
