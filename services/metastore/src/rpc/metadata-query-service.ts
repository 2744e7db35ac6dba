import { create } from "@bufbuild/protobuf";
import { PackedBlockList } from "@hearth/block";
import { conditionFromWire, tenantDeletedMs } from "@hearth/block/deletions";
import { InvalidArgumentError } from "@hearth/errors";
import { createMatchers, type Labels, MAX_MATCHING_STEPS } from "@hearth/labels";
import {
  LabelPairSchema,
  LabelSetSchema,
  MetadataQueryService,
  QueryMetadataLabelsResponseSchema,
  type LabelMatcher,
  type LabelSet,
} from "@hearth/proto/hearth/metastore/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";
import {
  type Stepwise,
  KeyedSemaphore,
  scaledLimit,
  type Clock,
  TimeSlicer,
  FairQueue,
} from "@hearth/runtime";
import { fairnessKeyOf } from "@hearth/tenancy";
import {
  type LabelPredicate,
  queryLabels,
  queryMetadata,
  type MetadataQuery,
  type MatchingBlock,
} from "../state/metadata-query.ts";
import { leftOutToWire } from "../compaction/decision-codec.ts";
import type { Reader } from "../state-reader.ts";
import { blocksResponse, WireBlocks } from "./blocks-response.ts";
import { type GapSource, incompletenessOf } from "./incompleteness.ts";

/** The fields common to `queryMetadata` and `queryMetadataLabels` requests. */
interface WireQuery {
  readonly tenants: readonly string[];
  readonly startTimeMs: bigint;
  readonly endTimeMs: bigint;
  readonly matchers: readonly LabelMatcher[];
}

/** The budget of the block metadata cache. It holds up to 12,000 datasets. */
const CACHE_BYTES = 16 * 2 ** 20;

/** Larger responses are built one after another, so that few half-built ones are in memory. */
const LARGE_BYTES = 2 ** 20;

/** A response names no more of the blocks that a rebuild has left out. */
const MAX_LEFT_OUT = 20;

/** How long a query runs before it lets commands and other queries run. */
const SLICE_MS = 5;

/**
 * Implements `MetadataQueryService`, which finds the blocks or label sets that may match a query.
 */
export function metadataQueryService(deps: {
  reader: Reader;
  clock: Clock;
  completeness: GapSource;
  segmentReads: Pick<SegmentReads, "note">;
}): ServiceRegistration {
  const wire = new WireBlocks(scaledLimit(CACHE_BYTES));
  const scheduler = new QueryScheduler();
  const large = new KeyedSemaphore({ perKey: 1, total: 2 });
  return implement(MetadataQueryService, {
    async queryMetadata(request, { protocolName, signal }) {
      const tenant = fairnessKeyOf(request.tenants);
      const waitToResume = (): Promise<void> => scheduler.wait(tenant);
      if (hasPattern(request)) await waitToResume();
      const query = {
        ...decodeQuery(request),
        rollups: request.rollups && {
          startMs: Number(request.rollups.startTimeMs),
          endMs: Number(request.rollups.endTimeMs),
          except: new Set(request.rollups.except),
        },
        maxMemoryBytes: Number(request.maxMemoryBytes) || Infinity,
      };
      const { matching, deleted, incompleteness, leftOut } = await deps.reader.read(
        signal,
        ({ index, deletions, compaction }) => ({
          leftOut: compaction.leftOut.concerning(query, MAX_LEFT_OUT).map(leftOutToWire),
          matching: queryMetadata(index, deletions.scopes, query),
          deleted: request.tenants.flatMap((tenant) => {
            const ms = tenantDeletedMs(deletions.table.ofTenant(tenant));
            return ms > 0 ? [[tenant, BigInt(ms)] as const] : [];
          }),
          incompleteness: incompletenessOf(deps.completeness, query),
        }),
      );
      if (incompleteness?.isError) return { incompleteness };
      const slicer = new TimeSlicer(deps.clock, { sliceMs: SLICE_MS, waitToResume });
      const blocks = await slicer.finish(matching, signal);
      deps.segmentReads.note(blocks);
      // A caller in this process gets cached messages, which nobody has to encode or decode.
      const isPacked = protocolName !== "in-process";
      const build = () =>
        slicer.finish(blocksResponse(blocks, isPacked ? new PackedBlockList() : wire), signal);
      const memoryBytes = blocks.reduce((sum, block) => sum + block.memoryBytes, 0);
      const response = await (memoryBytes > LARGE_BYTES ? large.run(tenant, build, signal) : build());
      return {
        ...response,
        memoryBytes: BigInt(memoryBytes),
        hasEbpf: blocks.some(({ hasEbpf }) => hasEbpf),
        incompleteness,
        leftOut,
        tenantsDeletedMs: Object.fromEntries(deleted),
      };
    },
    async queryMetadataLabels(request, { signal }) {
      const waitToResume = (): Promise<void> => scheduler.wait(fairnessKeyOf(request.tenants));
      if (hasPattern(request)) await waitToResume();
      const query = { ...decodeQuery(request), labelNames: request.labelNames };
      const { listing, incompleteness, leftOut } = await deps.reader.read(
        signal,
        ({ index, deletions, compaction }) => ({
          leftOut: compaction.leftOut.concerning(query, MAX_LEFT_OUT).map(leftOutToWire),
          listing: queryLabels(index, deletions.scopes, query),
          incompleteness: incompletenessOf(deps.completeness, query),
        }),
      );
      if (incompleteness?.isError) return { incompleteness };
      const slicer = new TimeSlicer(deps.clock, { sliceMs: SLICE_MS, waitToResume });
      const { labelSets, mayBeDeleted } = await slicer.finish(listing, signal);
      return create(QueryMetadataLabelsResponseSchema, {
        leftOut,
        labelSets: await slicer.finish(encodeLabelSets(labelSets), signal),
        mayBeDeleted,
        incompleteness,
      });
    },
  });
}

/** From this many segments on, the requests to the bucket dominate the time of a query. */
const MANY_SEGMENTS = 20;
const REPORT_INTERVAL_MS = 10_000;

/**
 * Notices queries that have to read many segments (small blocks that are not compacted yet). It
 * calls `report` at a limited rate, which makes the leader compact them early.
 */
export class SegmentReads {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #report: () => void;
  #nextReportMs = -Infinity;

  constructor(clock: Pick<Clock, "monotonicMs">, report: () => void) {
    this.#clock = clock;
    this.#report = report;
  }

  /** Takes note of the blocks that one query is about to read. */
  note(blocks: readonly Pick<MatchingBlock, "kind">[]): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#nextReportMs) return;
    if (blocks.filter(({ kind }) => kind.type === "segment").length < MANY_SEGMENTS) return;
    this.#nextReportMs = nowMs + REPORT_INTERVAL_MS;
    this.#report();
  }
}

/**
 * Starts or resumes at most one expensive call per iteration of the event loop, so that other work
 * can run in between. It serves the tenants in round-robin order.
 */
export class QueryScheduler {
  readonly #waiting = new FairQueue<{ readonly fairnessKey: string; readonly begin: () => void }>();

  /** Joins the tenant's queue, and resolves when the caller may run. */
  wait(tenant: string): Promise<void> {
    if (this.#waiting.isEmpty) this.#plan();
    return new Promise((begin) => this.#waiting.add({ fairnessKey: tenant, begin }));
  }

  #plan(): void {
    setImmediate(() => {
      this.#waiting.take()?.begin();
      if (!this.#waiting.isEmpty) this.#plan();
    });
  }
}

/**
 * Returns whether the query contains a regular expression. Such queries are treated as expensive,
 * because matching a regular expression against every name in the index can take tens of
 * milliseconds.
 */
function hasPattern({ matchers }: WireQuery): boolean {
  return matchers.some((matcher) => conditionFromWire(matcher).operator.endsWith("~"));
}

/**
 * Converts a request into a {@link MetadataQuery}.
 *
 * @throws {InvalidArgumentError} if the request has no tenants or contains an invalid matcher.
 */
function decodeQuery(request: WireQuery): MetadataQuery {
  if (request.tenants.length === 0) throw new InvalidArgumentError("the request names no tenant");
  return {
    tenants: request.tenants,
    startMs: Number(request.startTimeMs),
    endMs: Number(request.endTimeMs) + 1,
    predicates: createMatchers(request.matchers.map(conditionFromWire), MAX_MATCHING_STEPS.mainThread).map(
      memoized,
    ),
  };
}

/**
 * Memoizes a predicate. Most label values occur in every partition, so they would otherwise be
 * matched many times.
 */
function memoized(predicate: LabelPredicate): LabelPredicate {
  const results = new Map<string, boolean>();
  return {
    ...predicate,
    matches(value) {
      const known = results.get(value);
      if (known !== undefined) return known;
      const result = predicate.matches(value);
      results.set(value, result);
      return result;
    },
  };
}

/** Builds plain objects, because `create` is slow for thousands of small messages. */
function* encodeLabelSets(sets: readonly Labels[]): Stepwise<LabelSet[]> {
  const encoded: LabelSet[] = [];
  for (const labels of sets) {
    const pairs = labels.map(({ name, value }) => ({ $typeName: LabelPairSchema.typeName, name, value }));
    encoded.push({ $typeName: LabelSetSchema.typeName, labels: pairs });
    if (encoded.length % 100 === 0) yield;
  }
  return encoded;
}
