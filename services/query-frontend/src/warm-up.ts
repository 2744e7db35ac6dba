import { create } from "@bufbuild/protobuf";
import { defaultsOf } from "@hearth/config";
import { UnimplementedError } from "@hearth/errors";
import { limitsSettings } from "@hearth/limits";
import type { BlockMeta } from "@hearth/proto/hearth/block/v1";
import {
  QueryMetadataLabelsResponseSchema,
  QueryMetadataResponseSchema,
} from "@hearth/proto/hearth/metastore/v1";
import {
  DiffRequestSchema,
  ProfileTypesRequestSchema,
  SelectMergeProfileRequestSchema,
  SelectMergeStacktracesRequestSchema,
  SelectSeriesRequestSchema,
  SeriesRequestSchema,
} from "@hearth/proto/querier/v1";
import { LabelNamesRequestSchema, LabelValuesRequestSchema } from "@hearth/proto/types/v1";
import type { Clock } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import type { TaskThreads } from "@hearth/worker-pool";

import { AnswerWarnings } from "./answer-warnings.ts";
import type { BackendClient, MetadataClient } from "./clients.ts";
import { queryFrontendSettings } from "./config.ts";
import { DamagedBlocks } from "./damage/damaged-blocks.ts";
import { PartialResults } from "./partial-results.ts";
import { QueryExecutor } from "./execute/query-executor.ts";
import { Merger } from "./merge/merger.ts";
import { queryFrontendMetrics } from "./metrics.ts";
import { QueryCounter } from "./query-counter.ts";
import type { QueryCall, QueryFrontend } from "./query-frontend.ts";
import { PROFILE_TYPE_LABEL } from "./request/selectors.ts";
import { diff } from "./queries/trees/diff.ts";
import { labelNames } from "./queries/labels/label-names.ts";
import { labelValues } from "./queries/labels/label-values.ts";
import { profileTypes } from "./queries/labels/profile-types.ts";
import { selectMergeProfile } from "./queries/pprof/select-merge-profile.ts";
import { selectMergeStacktraces } from "./queries/trees/select-merge-stacktraces.ts";
import { selectSeries } from "./queries/time-series/select-series.ts";
import { series } from "./queries/labels/series.ts";

/** A backend that reads a few made-up blocks. */
export interface SampleBackend extends BackendClient {
  readonly blocks: readonly BlockMeta[];
  readonly sample: {
    readonly tenant: string;
    readonly profileType: string;
    readonly startMs: number;
    readonly endMs: number;
    /** A label whose values are numbers from 0. */
    readonly label: string;
  };
}

interface WarmUpDeps {
  readonly clock: Clock;
  readonly queryThreads?: TaskThreads | undefined;
}

/** Both encodings have code of their own. */
const FORMS: readonly QueryCall["answerForm"][] = [{ type: "json", write() {} }, { type: "binary" }];

/**
 * Sends the common queries through the real handlers, so that V8 has compiled their code before the
 * first client needs it. They get a frontend of their own, and so leave no trace in caches, limits
 * or metrics.
 */
export async function warmUpQueries(
  backend: SampleBackend,
  deps: WarmUpDeps,
  signal: AbortSignal,
): Promise<void> {
  const { tenant, label } = backend.sample;
  const rounds = [
    // The first rounds merge in a query thread. The last is small, and merges on this thread.
    ...[...FORMS, ...FORMS].map((answerForm) => ({
      answerForm,
      selector: `{${label}=~".+"}`,
      workerMergeBytes: 0,
    })),
    { answerForm: FORMS[0]!, selector: `{${label}="0"}`, workerMergeBytes: Infinity },
  ];
  for (const { answerForm, selector, workerMergeBytes } of rounds) {
    await using frontend = sampleFrontend(backend, deps, workerMergeBytes);
    const call = {
      tenants: [tenant],
      acceptsUtf8LabelNames: true,
      answerForm,
      signal,
      warnings: new AnswerWarnings(),
    };
    await runQueries(frontend, { ...backend.sample, selector }, call);
  }
}

async function runQueries(
  frontend: QueryFrontend,
  { profileType, startMs, endMs, label, selector }: SampleBackend["sample"] & { readonly selector: string },
  call: QueryCall,
): Promise<void> {
  const range = { start: BigInt(startMs), end: BigInt(endMs) };
  const labels = { ...range, matchers: [selector] };
  const profiles = { ...range, profileTypeID: profileType, labelSelector: selector };
  const graph = { ...profiles, maxNodes: 2048n };
  await profileTypes(frontend, create(ProfileTypesRequestSchema, range), call);
  await labelNames(frontend, create(LabelNamesRequestSchema, labels), call);
  await labelValues(frontend, create(LabelValuesRequestSchema, { ...labels, name: label }), call);
  await series(frontend, create(SeriesRequestSchema, labels), call);
  await selectSeries(
    frontend,
    create(SelectSeriesRequestSchema, { ...profiles, step: 15, groupBy: [label] }),
    call,
  );
  await selectMergeStacktraces(frontend, create(SelectMergeStacktracesRequestSchema, graph), call);
  await diff(frontend, create(DiffRequestSchema, { left: graph, right: graph }), call);
  await selectMergeProfile(frontend, create(SelectMergeProfileRequestSchema, profiles), call);
}

function sampleFrontend(
  backend: SampleBackend,
  { clock, queryThreads }: WarmUpDeps,
  workerMergeBytes: number,
): QueryFrontend & AsyncDisposable {
  const settings = { ...defaultsOf(queryFrontendSettings), workerMergeBytes };
  const limits = { ...defaultsOf(limitsSettings), maxQueryLookbackMs: 0 };
  const metadata = sampleMetadata(backend);
  const base = { metadata, backend, clock, queryThreads, logger: noopLogger };
  const registry = new MetricRegistry();
  const deps = {
    ...base,
    registry,
    limitsFor: () => limits,
    metrics: queryFrontendMetrics(registry),
    damagedBlocks: new DamagedBlocks(base),
    partialResults: new PartialResults(Infinity),
  };
  const merger = new Merger(settings, deps);
  return {
    executor: new QueryExecutor(
      { ...settings, blockCostBytes: 0, timeoutMs: settings.queryTimeoutMs },
      { ...deps, merger },
    ),
    merger,
    counter: new QueryCounter(deps),
    metadata,
    limitsFor: deps.limitsFor,
    debugInfoState: async () => ({ state: "missing" }),
    tenantSetting: async () => undefined,
    clock,
    settings,
    [Symbol.asyncDispose]: () => merger[Symbol.asyncDispose](),
  };
}

function sampleMetadata({ blocks, sample }: SampleBackend): MetadataClient {
  const labelSets = [{ labels: [{ name: PROFILE_TYPE_LABEL, value: sample.profileType }] }];
  const unused = (): Promise<never> => Promise.reject(new UnimplementedError("warming up has no metastore"));
  return {
    queryMetadata: async () => create(QueryMetadataResponseSchema, { blocks: [...blocks] }),
    queryMetadataLabels: async () => create(QueryMetadataLabelsResponseSchema, { labelSets }),
    getBlocks: unused,
    getTenant: unused,
  };
}
