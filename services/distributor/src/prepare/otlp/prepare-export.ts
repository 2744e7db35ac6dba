import { Arena } from "@hearth/columns";
import { shorten, type Rejection } from "@hearth/errors";
import {
  buildServices,
  convertOtlpExport,
  isUnknownService,
  type AttributePolicy,
  type ConvertedExport,
  type ConvertedProfile,
  type ConvertLimits,
  type ProfileRejection,
  type ServiceColumns,
} from "@hearth/formats/otlp";
import type { Label, Labels } from "@hearth/labels";
import { EBPF } from "@hearth/labels/identity";
import { isPreciseTime, STAMPS_END } from "@hearth/profile";
import type { ReportedProfile } from "../../arrivals/report.ts";
import { encodeBatches, type PreparedBatch } from "../batch.ts";
import { evaluatorOf, type MeteringTask } from "../metering/usage-groups.ts";
import { coveredTime } from "../pprof/covered-time.ts";
import { ExpansionBudget } from "../pprof/expansion-budget.ts";
import { withOwnSymbols } from "../pprof/build-services.ts";
import type { PrepareLimits, Relabel } from "../pprof/prepare-input.ts";
import { ProfileRejectedError, type PrepareCounts } from "../pprof/prepared-profile.ts";
import { checkLabels, fitSampleLabels } from "../pprof/split-samples.ts";
import { checkTime } from "../pprof/validate-profile.ts";
import { profileNames } from "../prepare-profiles.ts";
import { relabelingOf, type RelabelConfig } from "../relabeling.ts";
import {
  decodeExport,
  decompressExport,
  type ExportCompression,
  type ExportEncoding,
} from "./decode-export.ts";
import { ExportEvaluator, ExportTally, type EvaluatedProfile } from "./evaluate-export.ts";

/** An export of OpenTelemetry profiles, as the client sent it. */
export interface PushedExport {
  readonly body: Uint8Array;
  readonly encoding: ExportEncoding;
  readonly compression: ExportCompression;
  /** Attributes from the URL. Each one is added to every resource that lacks that attribute. */
  readonly defaultAttributes?: readonly Label[];
}

/** A pushed export with the tenant's limits and rules, as plain data for a worker thread. */
export interface ExportTask extends PushedExport {
  readonly tenant: string;
  /** Maximum size of the decompressed body; 0 means no limit. */
  readonly maxSizeBytes: number;
  readonly nowNanos: bigint;
  readonly limits: PrepareLimits;
  readonly attributes: AttributePolicy;
  readonly relabel: RelabelConfig;
  /**
   * The tenant's quotas and sampling rules (which keep only a share of the pushed profiles), if it
   * has usage groups (configured sets of series).
   */
  readonly metering?: MeteringTask | undefined;
}

export interface EncodedExport {
  /** One batch per service. */
  readonly batches: readonly PreparedBatch[];
  readonly rejections: readonly ProfileRejection[];
  /** The number of rejected profiles that did not fit into `rejections`. */
  readonly unlistedRejections: number;
  /** Advice for the sender about profiles that were accepted. */
  readonly warnings: readonly string[];
  readonly receivedProfiles: number;
  readonly receivedSamples: number;
  /** The number of profiles of which relabeling left nothing. */
  readonly relabelDroppedProfiles: number;
  /** The number of values, stack traces, strings and labels that were truncated or removed. */
  readonly defects: Pick<
    PrepareCounts,
    "negativeValues" | "truncatedStacks" | "truncatedStrings" | "truncatedLabels" | "droppedLabels"
  >;
  readonly decompressedSizeBytes: number;
  /**
   * The decisions of quotas and sampling on the profiles that were not rejected. The list is empty
   * if the tenant has no usage groups.
   */
  readonly evaluated: readonly EvaluatedProfile[];
  /** Whether every profile has a `profile_id`, in which case retries are recognized by that ID. */
  readonly hasUploadIds: boolean;
  /** Whether an identical export must be a retry, as no replica has the same precise times. */
  readonly isUnique: boolean;
  /** A summary of the profiles for the list of arrivals, which shows users their latest pushes. */
  readonly reported: readonly ReportedProfile[];
}

/**
 * Decodes an OTLP export and encodes its profiles as one batch per service. A profile that fails
 * validation is rejected without affecting the rest of the export.
 *
 * @param arena - the thread's scratch memory. The result holds no references into it.
 * @throws {InvalidArgumentError} if the body is not an export or is too large.
 */
export function prepareExport(task: ExportTask, arena: Arena = new Arena()): EncodedExport {
  const payload = decompressExport(task.body, task.compression, task.maxSizeBytes);
  const exported = decodeExport(payload, task.encoding);
  const { series, sampleType, isBuiltIn } = relabelingOf(task.relabel);
  const labelRules = new LabelRules(task.limits, series);
  const tally = new ExportTally();
  const evaluator = new ExportEvaluator(
    { metering: task.metering && evaluatorOf(task.metering), sampleType },
    tally,
  );
  const converted = convertOtlpExport(exported, {
    nowNanos: task.nowNanos,
    // Pyroscope makes up ten seconds for a missing duration, which our charts would take as real.
    defaultDurationNanos: task.limits.keepsStatedTimes ? 10e9 : 0,
    limits: convertLimits(task.limits),
    demangle: profileNames.demangler(),
    attributes: task.attributes,
    defaultAttributes: task.defaultAttributes,
    evaluate: evaluator.hasRules ? (part) => evaluator.evaluate(part) : undefined,
    prepareLabels: (labels) => labelRules.apply(labels),
    hasOnlyBuiltInRules: isBuiltIn,
    onSkipped: (profile) => tally.addSkipped(profile),
  });
  const { profiles, rejections } = withinWindow(converted, task);
  checkSeries(profiles, new ExpansionBudget(payload.length));
  const services = buildServices(
    { profiles, symbols: converted.symbols },
    { tenant: task.tenant, rules: { renameWallCpu: task.limits.renameWallCpu } },
  );
  const batches = encodeEach(services, arena, new ExpansionBudget(payload.length));
  tally.addConverted(converted.profiles, rejections);
  return {
    batches,
    reported: tally.finish(batches),
    rejections,
    unlistedRejections: converted.counts.rejectedProfiles - converted.rejections.length,
    warnings: [...converted.warnings, ...exportWarnings(services.map(({ serviceName }) => serviceName))],
    receivedProfiles: converted.counts.receivedProfiles,
    receivedSamples: converted.counts.receivedSamples,
    relabelDroppedProfiles: tally.relabelDroppedCount,
    defects: {
      negativeValues: converted.counts.negativeValues,
      truncatedStacks: converted.counts.truncatedStacks,
      truncatedStrings: converted.counts.truncatedStrings,
      truncatedLabels: labelRules.truncatedLabels,
      droppedLabels: labelRules.droppedLabels + converted.counts.trimmedLabels,
    },
    decompressedSizeBytes: payload.length,
    evaluated: evaluator.evaluated.filter(({ index }) => !tally.rejected.has(index)),
    hasUploadIds: profiles.every(({ uploadId }) => uploadId !== undefined),
    isUnique: profiles.every(({ header }) => isPreciseTime(header.timeNanos)),
  };
}

function checkSeries(profiles: readonly ConvertedProfile[], budget: ExpansionBudget): void {
  for (const { groups, header } of profiles)
    for (const { labels } of groups) budget.addSeries(labels, header.sampleTypes.length);
}

/**
 * Encodes one batch per service. The services in an export share a single symbol table, so each
 * batch gets a copy of just the symbols that it uses.
 */
function encodeEach(
  services: readonly ServiceColumns[],
  arena: Arena,
  budget: ExpansionBudget,
): PreparedBatch[] {
  return services.flatMap(({ serviceName, profile }) => {
    arena.reset();
    const batches = encodeBatches([{ serviceName, profile: withOwnSymbols(profile, arena) }]);
    for (const { columns } of batches) budget.addService(columns.length);
    return batches;
  });
}

function convertLimits(limits: PrepareLimits): ConvertLimits {
  return {
    maxSamplesPerProfile: limits.maxProfileStacktraceSamples,
    maxAttributesPerSample: limits.maxProfileStacktraceSampleLabels,
    maxSampleLabelValues: limits.maxSampleLabelValues,
    maxStacktraceDepth: limits.maxProfileStacktraceDepth,
    maxSymbolValueLengthBytes: limits.maxProfileSymbolValueLengthBytes,
    maxLabelNamesPerSeries: limits.labels.maxLabelNamesPerSeries,
  };
}

/**
 * The labels that we add when converting from OTLP. All other labels come from OTLP attributes, and
 * may be truncated or removed to fit the tenant's limits.
 */
const OWN_LABELS: ReadonlySet<string> = new Set([
  "__name__",
  "__otel__",
  "__sampled__",
  "service_name",
  EBPF.name,
]);

/** Relabels a label set, trims the result to fit the tenant's limits, and validates it. */
class LabelRules {
  readonly #limits: PrepareLimits;
  readonly #relabel: Relabel | undefined;
  truncatedLabels = 0;
  droppedLabels = 0;

  constructor(limits: PrepareLimits, relabel: Relabel | undefined) {
    this.#limits = limits;
    this.#relabel = relabel;
  }

  apply(labels: Labels): Labels | undefined | Rejection {
    const relabeled = this.#relabel === undefined ? labels : this.#relabel(labels);
    if (relabeled === undefined || relabeled.length === 0) return undefined;
    // Once sanitized, the attribute `service.name` would clash with the label `service_name`.
    const distinct = this.#limits.disableLabelSanitization
      ? relabeled
      : relabeled.filter(({ name }) => name !== "service.name");
    const fitted = fitSampleLabels(distinct, OWN_LABELS, this.#limits);
    this.truncatedLabels += fitted.truncatedCount;
    this.droppedLabels += fitted.droppedCount;
    return rejectionOr(() => checkLabels(fitted.labels, this.#limits));
  }
}

/** Rejects profiles whose time is outside of the tenant's ingestion window. */
function withinWindow(
  { profiles, rejections }: ConvertedExport,
  { limits, nowNanos }: ExportTask,
): { profiles: readonly ConvertedProfile[]; rejections: readonly ProfileRejection[] } {
  const kept: ConvertedProfile[] = [];
  const outside: ProfileRejection[] = [];
  for (const stated of profiles) {
    const profile = withCoveredTime(stated, limits);
    const time = rejectionOr(() =>
      checkTime(profile.header.timeNanos, profile.labels, {
        nowNanos,
        rejectOlderThanMs: limits.rejectOlderThanMs,
        rejectNewerThanMs: limits.rejectNewerThanMs,
      }),
    );
    if (typeof time === "bigint") kept.push(profile);
    else outside.push({ index: profile.index, ...time });
  }
  const all = [...rejections, ...outside].sort((a, b) => a.index - b.index);
  return { profiles: kept, rejections: all };
}

function withCoveredTime(profile: ConvertedProfile, limits: PrepareLimits): ConvertedProfile {
  const { header, knownSender: sender } = profile;
  const { timeNanos, isEnd } = coveredTime(
    { timeNanos: header.timeNanos, durationNanos: BigInt(header.durationNanos) },
    { sender, sampleTypes: header.sampleTypes.map(({ type }) => type), limits },
  );
  if (isEnd) return { ...profile, header: { ...header, sender: header.sender + STAMPS_END } };
  return timeNanos === header.timeNanos ? profile : { ...profile, header: { ...header, timeNanos } };
}

/** Returns the result of `check`, or the rejection if it throws a `ProfileRejectedError`. */
function rejectionOr<T>(check: () => T): T | Rejection {
  try {
    return check();
  } catch (error) {
    if (!(error instanceof ProfileRejectedError)) throw error;
    return error.rejection;
  }
}

/**
 * Returns advice for the sender of an OTLP export that was stored under the given service names.
 *
 * We warn only about an export with a single service. A profiler that covers a whole machine always
 * sees unnamed processes, which must not share one name, and a warning about those would make the
 * OpenTelemetry Collector log it every few seconds.
 */
function exportWarnings(serviceNames: readonly string[]): readonly string[] {
  const [first, ...others] = serviceNames;
  if (first === undefined || others.length > 0 || !isUnknownService(first)) return [];
  return [
    `the export has no service name, so its profiles are stored as ${shorten(first)}; ` +
      "set the resource attribute service.name (OTEL_SERVICE_NAME in SDKs, the k8s_attributes or resource " +
      "processor in a Collector), or add ?name=my-service to the URL (PYROSCOPE_SERVER_ADDRESS in the Java agent)",
  ];
}
