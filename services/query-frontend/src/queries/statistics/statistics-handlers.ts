import type { MessageInitShape } from "@bufbuild/protobuf";
import { SectionKind } from "@hearth/proto/hearth/block/v1";
import type {
  AnalyzeQueryRequest,
  AnalyzeQueryResponseSchema,
  QueryScopeSchema,
} from "@hearth/proto/querier/v1";
import type { GetProfileStatsRequest, GetProfileStatsResponseSchema } from "@hearth/proto/types/v1";
import { onlyTenant } from "@hearth/tenancy";

import { SAMPLE_SECTIONS, sectionBytes, type PlannedBlock } from "../../plan/planned-blocks.ts";
import { queryError } from "../../query-errors.ts";
import { readIndex } from "../../read-index.ts";
import { allowedRange, type QueryCall, type QueryFrontend } from "../../query-frontend.ts";
import { labelMatchers, type Matcher } from "../../request/selectors.ts";

/**
 * Estimates how much data a query would read, using only metadata. Segments and compacted blocks
 * are reported separately.
 */
export async function analyzeQuery(
  frontend: QueryFrontend,
  request: AnalyzeQueryRequest,
  call: QueryCall,
): Promise<MessageInitShape<typeof AnalyzeQueryResponseSchema>> {
  const range = allowedRange(frontend, request, call);
  if (!range) return {};
  const scope = {
    tenants: call.tenants,
    range,
    matchers: analyzedMatchers(request.query),
    sections: SAMPLE_SECTIONS,
  };
  const { leaves } = await frontend.executor.plan(scope, call).catch((error: unknown) => {
    throw queryError(error, call.signal);
  });
  const segments = leaves.map(({ blocks }) => blocks.filter(({ meta: { level } }) => level === 0));
  const compacted = leaves.map(({ blocks }) => blocks.filter(({ meta: { level } }) => level > 0));
  const scopes = [queryScope("segments", segments), queryScope("blocks", compacted)];
  return {
    queryScopes: scopes.filter(({ blockCount }) => blockCount > 0n),
    queryImpact: {
      totalBytesInTimeRange: scopes.reduce(
        (sum, { indexBytes, profileBytes, symbolBytes }) => sum + indexBytes + profileBytes + symbolBytes,
        0n,
      ),
      totalQueriedSeries: scopes.reduce((sum, { seriesCount }) => sum + seriesCount, 0n),
      deduplicationNeeded: segments.some((leaf) => leaf.length > 0),
    },
  };
}

/** Parses `<profile type ID>{selector}` or a plain selector. An empty query matches everything. */
function analyzedMatchers(query: string): Matcher[] {
  return query === "" ? [] : labelMatchers([query], 'failed to parse "query"');
}

const PROFILE_SECTIONS: readonly SectionKind[] = [
  SectionKind.PROFILES,
  SectionKind.SAMPLES,
  SectionKind.BATCHES,
];
const SYMBOL_SECTIONS: readonly SectionKind[] = [SectionKind.NAMES, SectionKind.SYMBOLS];

/**
 * Adds up the statistics for one kind of block, either segments or compacted blocks.
 *
 * @param leaves - the blocks of that kind, grouped by the leaf (one backend's share of the query)
 *   that would read them.
 */
function queryScope(componentType: string, leaves: readonly (readonly PlannedBlock[])[]) {
  const blocks = leaves.flat();
  const datasets = blocks.flatMap(({ meta }) => meta.datasets);
  const bytesOf = (sections: readonly SectionKind[]): bigint =>
    BigInt(datasets.reduce((sum, dataset) => sum + sectionBytes(dataset, sections), 0));
  return {
    componentType,
    componentCount: BigInt(leaves.filter((leaf) => leaf.length > 0).length),
    blockCount: BigInt(blocks.length),
    seriesCount: BigInt(datasets.reduce((sum, { seriesCount }) => sum + seriesCount, 0)),
    profileCount: BigInt(datasets.reduce((sum, { rowCount }) => sum + rowCount, 0)),
    sampleCount: datasets.reduce((sum, { sampleCount }) => sum + sampleCount, 0n),
    indexBytes: bytesOf([SectionKind.SERIES, SectionKind.ROWS]),
    profileBytes: bytesOf(PROFILE_SECTIONS),
    symbolBytes: bytesOf(SYMBOL_SECTIONS),
  } satisfies MessageInitShape<typeof QueryScopeSchema>;
}

/**
 * Reports whether the tenant has stored any profiles, and what time range they cover. Clients use
 * this to decide whether to show setup instructions.
 */
export async function getProfileStats(
  frontend: QueryFrontend,
  _request: GetProfileStatsRequest,
  call: QueryCall,
): Promise<MessageInitShape<typeof GetProfileStatsResponseSchema>> {
  const tenant = onlyTenant(call.tenants, `expected 1 tenant, got ${call.tenants.length}`);
  try {
    const stats = await readIndex(frontend, call, () => frontend.metadata.getTenant({ tenant }, call.signal));
    return {
      dataIngested: stats.dataIngested,
      oldestProfileTime: stats.oldestProfileTimeMs,
      newestProfileTime: stats.newestProfileTimeMs,
    };
  } catch (error) {
    throw queryError(error, call.signal);
  }
}
