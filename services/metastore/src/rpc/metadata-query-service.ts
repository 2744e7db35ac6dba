import { create } from "@bufbuild/protobuf";
import { conditionFromWire, deletionToWire } from "@hearth/block/deletions";
import { InvalidArgumentError } from "@hearth/errors";
import { createMatchers, type Labels, MatchingLimit } from "@hearth/labels";
import {
  BlockDeletionsSchema,
  LabelPairSchema,
  LabelSetSchema,
  MetadataQueryService,
  QueryMetadataLabelsResponseSchema,
  QueryMetadataResponseSchema,
  type BlockDeletions,
  type DataDeletion as WireDeletion,
  type LabelMatcher,
  type LabelSet,
} from "@hearth/proto/hearth/metastore/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";
import { shareOf } from "@hearth/tenancy";
import type { Deletion } from "../deletions/deletion.ts";
import {
  type LabelPredicate,
  queryLabels,
  queryMetadata,
  type MatchingBlock,
  type MetadataQuery,
} from "../state/metadata-query.ts";
import type { Reader } from "../state-reader.ts";
import { TenantTurns } from "./metadata-queries/tenant-turns.ts";
import { WireBlocks } from "./metadata-queries/wire-blocks.ts";

/** The fields common to `queryMetadata` and `queryMetadataLabels` requests. */
interface WireQuery {
  readonly tenants: readonly string[];
  readonly startTimeMs: bigint;
  readonly endTimeMs: bigint;
  readonly matchers: readonly LabelMatcher[];
}

/** The budget of the block metadata cache. It holds about 8,000 datasets. */
const CACHE_BYTES = 16 * 2 ** 20;

/**
 * Implements `MetadataQueryService`, which finds the blocks or label sets that may match a query.
 */
export function metadataQueryService(deps: {
  reader: Reader;
  /** Returns whether the bucket may hold acknowledged blocks that are not registered yet. */
  newBlocksWait: () => boolean;
}): ServiceRegistration {
  const wire = new WireBlocks(CACHE_BYTES);
  const turns = new TenantTurns();
  return implement(MetadataQueryService, {
    async queryMetadata(request, context) {
      if (hasPattern(request)) await turns.wait(shareOf(request.tenants));
      const query = decodeQuery(request);
      return deps.reader.read(context.signal, ({ index, deletions }) => {
        const blocks = queryMetadata(index, deletions.scopes, query);
        return create(QueryMetadataResponseSchema, {
          blocks: blocks.map((block) => wire.of(block)),
          ...wireDeletions(blocks),
          newBlocksWait: deps.newBlocksWait(),
        });
      });
    },
    async queryMetadataLabels(request, context) {
      if (hasPattern(request)) await turns.wait(shareOf(request.tenants));
      const query = { ...decodeQuery(request), labelNames: request.labelNames };
      return deps.reader.read(context.signal, ({ index, deletions }) => {
        const { labelSets, mayBeDeleted } = queryLabels(index, deletions.scopes, query);
        return create(QueryMetadataLabelsResponseSchema, {
          labelSets: labelSets.map(encodeLabels),
          mayBeDeleted,
          newBlocksWait: deps.newBlocksWait(),
        });
      });
    },
  });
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
    predicates: createMatchers(request.matchers.map(conditionFromWire), MatchingLimit.mainThread).map(
      rememberingAnswers,
    ),
  };
}

/**
 * Memoizes a predicate. Most label values occur in every partition, so they would otherwise be
 * matched many times.
 */
function rememberingAnswers(predicate: LabelPredicate): LabelPredicate {
  const answers = new Map<string, boolean>();
  return {
    ...predicate,
    matches(value) {
      const known = answers.get(value);
      if (known !== undefined) return known;
      const answer = predicate.matches(value);
      answers.set(value, answer);
      return answer;
    },
  };
}

/**
 * Encodes the deletions that affect the given blocks. In the result, `deletions` lists each
 * deletion once, and `blockDeletions` maps each affected block to positions in that list.
 */
function wireDeletions(blocks: readonly MatchingBlock[]): {
  deletions: WireDeletion[];
  blockDeletions: BlockDeletions[];
} {
  const positions = new Map<number, number>();
  const distinct: Deletion[] = [];
  const blockDeletions: BlockDeletions[] = [];
  for (const [block, { deletions }] of blocks.entries()) {
    if (deletions.length === 0) continue;
    for (const deletion of deletions) {
      if (!positions.has(deletion.number)) positions.set(deletion.number, distinct.push(deletion) - 1);
    }
    const own = deletions.map(({ number }) => positions.get(number)!);
    blockDeletions.push(create(BlockDeletionsSchema, { block, deletions: own }));
  }
  return { deletions: distinct.map(deletionToWire), blockDeletions };
}

function encodeLabels(labels: Labels): LabelSet {
  return create(LabelSetSchema, { labels: labels.map((label) => create(LabelPairSchema, label)) });
}
