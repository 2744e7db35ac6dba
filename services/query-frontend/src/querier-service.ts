import type { DescMessage, Message, MessageShape } from "@bufbuild/protobuf";
import type { HandlerContext, ServiceImpl } from "@connectrpc/connect";
import { UnimplementedError } from "@hearth/errors";
import { AnalysisService, BinariesService } from "@hearth/proto/hearth/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import {
  allowUtf8LabelNames,
  answerFormKey,
  implement,
  type ServiceRegistration,
  tenantsKey,
  unknownFieldsOf,
  writtenAnswer,
} from "@hearth/rpc";

import type { AnalysisFrontend } from "./analysis/analysis-frontend.ts";
import { fetchChangesTask } from "./analysis/changes-task.ts";
import { fetchComparisonTask, fetchLabelTotalsTask, fetchProfileTask } from "./analysis/profile-tasks.ts";
import { AnswerWarnings, WARNING_HEADER } from "./answer-warnings.ts";
import type { AsyncQueries } from "./async/async-queries.ts";
import { selectWithAsync } from "./async/select-async.ts";
import type { AnalysisTask } from "./merge/analysis-task.ts";
import type { QueryCall, QueryFrontend } from "./query-frontend.ts";
import { unusedFields } from "./request/unused-fields.ts";
import { analyzeQuery } from "./rpc/analyze-query.ts";
import { diff } from "./rpc/diff.ts";
import { getProfileStats } from "./rpc/get-profile-stats.ts";
import { labelNames } from "./rpc/label-names.ts";
import { labelValues } from "./rpc/label-values.ts";
import { listUnsymbolizedBinaries, type BinariesFrontend } from "./rpc/list-unsymbolized-binaries.ts";
import { profileTypes } from "./rpc/profile-types.ts";
import { selectHeatmap } from "./rpc/select-heatmap.ts";
import { selectMergeProfile } from "./rpc/select-merge-profile.ts";
import { selectMergeSpanProfile } from "./rpc/select-merge-span-profile.ts";
import { selectSeries } from "./rpc/select-series.ts";
import { series } from "./rpc/series.ts";

/**
 * The maximum request size. It is kept small because requests are parsed on the main thread, but it
 * still leaves plenty of room for a selector that lists many services.
 */
const READ_MAX_BYTES = 2 * 2 ** 20;

/**
 * Creates the RPC service for the query API. The server must add the caller's tenant IDs to the
 * context of every call.
 */
export function querierService(frontend: QueryFrontend, asyncQueries?: AsyncQueries): ServiceRegistration {
  return implement(QuerierService, implementation(frontend, asyncQueries), { readMaxBytes: READ_MAX_BYTES });
}

/** Creates the RPC service for function totals, comparisons, label totals and changes. */
export function analysisService(frontend: AnalysisFrontend): ServiceRegistration {
  const analyzing = <Input extends DescMessage, Output extends DescMessage>(
    { output }: { readonly input: Input; readonly output: Output },
    fetchTask: (
      frontend: AnalysisFrontend,
      request: MessageShape<Input>,
      call: QueryCall,
    ) => Promise<AnalysisTask>,
  ) =>
    queryHandler(async (request: MessageShape<Input>, call): Promise<MessageShape<Output>> => {
      frontend.merger.warmUpAnalysis();
      const task = await fetchTask(frontend, request, call);
      return writtenAnswer(output, call, (format) => frontend.merger.analysis(task, format, call));
    });
  const { method } = AnalysisService;
  const methods: ServiceImpl<typeof AnalysisService> = {
    analyzeProfile: analyzing(method.analyzeProfile, fetchProfileTask),
    compareProfiles: analyzing(method.compareProfiles, fetchComparisonTask),
    getLabelTotals: analyzing(method.getLabelTotals, fetchLabelTotalsTask),
    listChanges: analyzing(method.listChanges, fetchChangesTask),
  };
  return implement(AnalysisService, methods, { readMaxBytes: READ_MAX_BYTES });
}

/** Creates the RPC service that lists binaries without symbols. */
export function binariesService(frontend: BinariesFrontend): ServiceRegistration {
  const methods: ServiceImpl<typeof BinariesService> = {
    listUnsymbolizedBinaries: queryHandler((request, call) =>
      listUnsymbolizedBinaries(frontend, request, call),
    ),
  };
  return implement(BinariesService, methods, { readMaxBytes: READ_MAX_BYTES });
}

function implementation(
  frontend: QueryFrontend,
  asyncQueries?: AsyncQueries,
): ServiceImpl<typeof QuerierService> {
  const answering = <Request extends Message, Response>(
    answer: (frontend: QueryFrontend, request: Request, call: QueryCall) => Promise<Response>,
  ) => queryHandler((request: Request, call) => answer(frontend, request, call));
  return {
    profileTypes: answering(profileTypes),
    labelValues: answering(labelValues),
    labelNames: answering(labelNames),
    series: answering(series),
    selectMergeStacktraces: answering(selectWithAsync(asyncQueries)),
    selectMergeSpanProfile: answering(selectMergeSpanProfile),
    selectMergeProfile: answering(selectMergeProfile),
    selectSeries: answering(selectSeries),
    selectHeatmap: answering(selectHeatmap),
    diff: answering(diff),
    getProfileStats: queryHandler((_, call) => getProfileStats(frontend, call)),
    analyzeQuery: answering(analyzeQuery),
    queryAnomalies() {
      throw new UnimplementedError(
        "QueryAnomalies is not implemented; hearth.v1.AnalysisService/ListChanges finds spikes and lasting changes",
      );
    },
  };
}

/**
 * Turns a query function into an RPC handler. Every query method goes through here, so that its
 * response has the call's warnings and names the fields of the request that were ignored. Errors
 * have them too, because a misspelled field is often their cause.
 */
function queryHandler<Request extends Message, Response>(
  answer: (request: Request, call: QueryCall) => Promise<Response>,
): (request: Request, context: HandlerContext) => Promise<Response> {
  return async (request, context) => {
    const call = callOf(context);
    call.warnings.addIgnored("unknown fields", await unknownFieldsOf(context));
    call.warnings.addIgnored("fields", unusedFields(request));
    try {
      return await answer(request, call);
    } finally {
      warn(context, call.warnings);
    }
  };
}

function callOf({ values, requestHeader, signal }: HandlerContext): QueryCall {
  return {
    tenants: values.get(tenantsKey),
    acceptsUtf8LabelNames: allowUtf8LabelNames(requestHeader),
    answerForm: values.get(answerFormKey),
    signal,
    warnings: new AnswerWarnings(),
  };
}

/**
 * Adds any warnings to the response headers, and also to the trailers, where gRPC clients expect
 * them. For the Connect protocol we set only the header, because Connect would send the trailer as
 * a second, redundant header.
 */
function warn(
  { protocolName, responseHeader, responseTrailer }: HandlerContext,
  { header }: AnswerWarnings,
): void {
  if (header === undefined) return;
  responseHeader.set(WARNING_HEADER, header);
  if (protocolName !== "connect") responseTrailer.set(WARNING_HEADER, header);
}
