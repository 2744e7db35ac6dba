/**
 * A frontend and some backends in one thread, over blocks with tiny pages and with tiny budgets.
 */
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { largestFunctions, overviewOf } from "@hearth/analysis/queries";
import type { DataDeletion } from "@hearth/block/deletions";
import { NotFoundError } from "@hearth/errors";
import type { QueryLimits } from "@hearth/limits";
import { QueryMetadataRequestSchema } from "@hearth/proto/hearth/metastore/v1";
import {
  type InvokeRequest,
  InvokeRequestSchema,
  InvokeResponseSchema,
  UsageReportSchema,
} from "@hearth/proto/hearth/query/v1";
import { AnalysisService } from "@hearth/proto/hearth/v1";
import { ResponseLimit } from "@hearth/runtime";
import type { Symbols } from "@hearth/symbols";
import { mergeRound } from "@hearth/tree";

import { executeLeaf, type LeafDeps } from "../../../services/query-backend/src/execute-leaf.ts";
import { KnownFaults } from "../../../services/query-backend/src/leaf/fetch/known-faults.ts";
import type { MemoryLimits } from "../../../services/query-backend/src/leaf/stacks/memory-limits.ts";
import { SectionCache } from "../../../services/query-backend/src/leaf/fetch/section-cache.ts";
import { SharedTables } from "../../../services/query-backend/src/leaf/stacks/shared-tables.ts";
import { leafRequestFromWire } from "../../../services/query-backend/src/validate-request.ts";
import {
  joinResponses,
  threadShareOf,
  worksOf,
} from "../../../services/query-backend/src/worker/split-leaf.ts";
import type { StoredBlock } from "../../../services/query-backend/test/support/query-blocks.ts";
import { encodeAnalysis } from "../../../services/query-frontend/src/merge/analysis-responses.ts";
import { clientOf, querierClient, testFrontend } from "../../../services/query-frontend/test/fakes.ts";
import { runTasksHere, withFindings } from "../findings/with-findings.ts";
import { findBlocks } from "./bucket.ts";

export interface Cluster {
  readonly backendCount: number;
  /** By default, there is one leaf for each backend. */
  readonly leaves?: { readonly leafBytes: number; readonly maxLeaves: number };
  /** Whether a backend divides the services of a leaf, as it does if it has several threads. */
  readonly splitsLeaves?: boolean;
  readonly tenantLimits?: Partial<QueryLimits>;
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

/** @param blocks - one without bytes is registered, but missing from the bucket. */
export function openWorld(blocks: readonly StoredBlock[], cluster: Cluster, now: () => Circumstances) {
  const stored = new Map(blocks.map(({ meta, bytes }) => [meta.id, bytes]));
  const test = withFindings(
    testFrontend(cluster.tenantLimits, {
      leafBytes: 1,
      workerMergeBytes: 2 ** 30,
      maxLeaves: cluster.backendCount,
      ...cluster.leaves,
    }),
  );
  const backends = Array.from({ length: cluster.backendCount }, (): LeafDeps => ({
    cache: new SectionCache(2 ** 30),
    tables: new SharedTables(cluster.limits),
    faults: new KnownFaults(test.clock),
    slicer: { yieldIfDue: async () => {} },
    openBlock: ({ id }) => ({
      read: async (offset, length) => {
        if (!stored.get(id)?.length) throw new NotFoundError(`no such object: block=${id}`);
        return stored.get(id)!.slice(offset, offset + length);
      },
    }),
    symbolizer: {
      isEnabled: () => true,
      symbolizationFor: async () =>
        now().hasDebugFile ? { key: "debug", apply: async (symbols) => named(symbols) } : undefined,
      reportFailure: () => {},
    },
  }));
  test.metastore.queryMetadata = async (request) =>
    findBlocks(blocks, create(QueryMetadataRequestSchema, request), now().deletions);
  const oldestMs = Math.min(Number.MAX_SAFE_INTEGER, ...blocks.map(({ meta }) => meta.minTimeMs));
  test.metastore.tenant = { dataIngested: true, oldestProfileTimeMs: BigInt(oldestMs) };
  let [isLarge, turn] = [false, 0];
  const unusableRollups: Record<string, boolean> = {};
  const execute = async (request: InvokeRequest, signal: AbortSignal) => {
    const response = await executeLeaf(
      leafRequestFromWire(request),
      backends[turn++ % backends.length]!,
      signal,
    );
    Object.assign(unusableRollups, response.unusableRollups);
    for (const { report } of response.reports)
      if (isLarge && report.case === "usage") report.value = enlarged(report.value);
    return fromBinary(InvokeResponseSchema, toBinary(InvokeResponseSchema, response));
  };
  test.backend.invoke = async (request, signal) => {
    const leaf = create(InvokeRequestSchema, request);
    test.backend.requests.push(leaf);
    if (!cluster.splitsLeaves) return execute(leaf, signal);
    const parts = worksOf(leaf).map((work) => threadShareOf(leaf, [work]));
    return joinResponses(
      await Promise.all(
        parts.map(async (part) => ({ ...part, response: await execute(part.request, signal) })),
      ),
    );
  };
  const { merger, settings } = test.frontend;
  runTasksHere(test);
  merger.mergeRound = async (round) => mergeRound(round);
  merger.overview = async (input) => overviewOf(input);
  merger.largest = async (input) => largestFunctions(input);
  merger.analysis = async (task, format) => encodeAnalysis(task, format, ResponseLimit.NONE);
  const frontend = {
    ...test.frontend,
    settings: { ...settings, maxPartialResultsBytes: 64 * cluster.roundNodes },
    tenantSetting: async () => JSON.stringify(now().prefixes),
  };
  return {
    querier: querierClient({ ...test, frontend }),
    analysis: clientOf(AnalysisService, { ...test, frontend }),
    test: { ...test, frontend },
    unusableRollups,
    /** Makes selections seem so large that only a sample of them is read for statistics. */
    pretendLarge: (value: boolean) => void (isLarge = value),
  };
}

function enlarged(encoded: Uint8Array): Uint8Array {
  const report = fromBinary(UsageReportSchema, encoded);
  const groups = report.groups.map((group) => ({ ...group, wholeCount: 300 }));
  return toBinary(UsageReportSchema, { ...report, groups, valueCount: 700_000 });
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
