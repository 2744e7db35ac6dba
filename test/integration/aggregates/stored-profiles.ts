// Runs the real query frontend and backend over real blocks, for the tests in this folder.
import { create } from "@bufbuild/protobuf";
import { blockMetaToWire } from "@hearth/block";
import { InvokeRequestSchema } from "@hearth/proto/hearth/query/v1";
import { ResponseLimit } from "@hearth/runtime";
import type { RowSketch } from "@hearth/testing";
import fc from "fast-check";

import { leafRequestFromWire } from "../../../services/query-backend/src/validate-request.ts";
import {
  mergedOnce,
  mergedTo,
  runQueries,
  segment,
  type StoredBlock,
} from "../../../services/query-backend/test/support/query-blocks.ts";
import type { QueryFrontendSettings } from "../../../services/query-frontend/src/config.ts";
import { encodeAnalysis } from "../../../services/query-frontend/src/merge/analysis-responses.ts";
import { type TestFrontend, testFrontend } from "../../../services/query-frontend/test/fakes.ts";
import { runTasksHere, withFindings } from "../findings/with-findings.ts";

export const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
/** The level of the blocks that sum the profiles of five minutes. */
export const DOWNSAMPLED = 5;

export interface Storage {
  /** Level 0 keeps the segments. */
  readonly level: number;
  /** With 1, each block is read by a backend of its own if possible. */
  readonly leafBytes: number;
}

export const UNCOMPACTED: Storage = { level: 0, leafBytes: 2 ** 26 };

/** Each scenario of a property is checked in all of these. */
export const STORAGES: readonly Storage[] = [
  UNCOMPACTED,
  { level: 0, leafBytes: 1 },
  { level: 2, leafBytes: 2 ** 26 },
  { level: DOWNSAMPLED, leafBytes: 1 },
];

/** Draws samples from a small pool, so that profiles have stacks in common. */
export function anySamples(stacks: readonly string[]): fc.Arbitrary<[stack: string, value: bigint][]> {
  return fc.array(fc.tuple(fc.constantFrom(...stacks), fc.bigInt(1n, 10n ** 10n)), {
    minLength: 1,
    maxLength: 5,
  });
}

/**
 * Divides the profiles among up to three segments, and stores the first one again in another.
 *
 * @param profiles - the rows of each profile.
 */
async function store(profiles: readonly (readonly RowSketch[])[], level: number): Promise<StoredBlock[]> {
  const thirds = Map.groupBy(profiles, (_, i) => Math.floor((3 * i) / profiles.length));
  const segments = [...thirds.values(), profiles.slice(0, 1)].map((own, i) => segment(own.flat(), i));
  return level === DOWNSAMPLED ? mergedOnce(await mergedTo(3, segments), level) : mergedTo(level, segments);
}

/** Returns a frontend that analyzes on this thread. */
export async function frontendOver(
  profiles: readonly (readonly RowSketch[])[],
  { level, leafBytes }: Storage,
  settings: Partial<QueryFrontendSettings> = {},
): Promise<TestFrontend> {
  const blocks = await store(profiles, level);
  const test = withFindings(testFrontend({}, { leafBytes, ...settings }));
  runTasksHere(test);
  test.frontend.merger.analysis = async (task, format) => encodeAnalysis(task, format, ResponseLimit.NONE);
  test.metastore.blocks = [blocks.map(({ meta }) => blockMetaToWire(meta))];
  const types = new Set(profiles.flat().map(({ labels }) => labels["__profile_type__"]!));
  test.metastore.labelSets = Array.from(types, (type) => ({ __profile_type__: type }));
  test.backend.handler = async (request) => {
    const response = await runQueries(blocks, leafRequestFromWire(create(InvokeRequestSchema, request)));
    return response.reports[0]!.report;
  };
  return test;
}

/** Adds up values by key. */
export function sums(entries: Iterable<readonly [key: string, value: number]>): Record<string, number> {
  const result: Record<string, number> = {};
  for (const [key, value] of entries) if (value > 0) result[key] = (result[key] ?? 0) + value;
  return result;
}
