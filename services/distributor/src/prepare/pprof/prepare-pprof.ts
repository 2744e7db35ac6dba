import { heap, type Memory } from "@hearth/columns";
import { InvalidArgumentError, rejection, type Rejection } from "@hearth/errors";
import { decideMeaning, pprofEvidence, UnclearMeaningError, type Statement } from "@hearth/formats/meaning";
import {
  checkNotEmpty,
  InvalidPprofError,
  normalizePprof,
  openPprof,
  type Demangle,
  type NormalizeResult,
  type WorkingProfile,
} from "@hearth/formats/normalize";
import {
  decompressBounded,
  gunzipOnce,
  isGzip,
  ProfileTooLargeError,
  type PprofProfile,
} from "@hearth/formats/pprof";
import { labelValue, reduceSessionId, sortLabels, type Labels } from "@hearth/labels";
import { senderOfProfile, type Sender } from "@hearth/labels/senders";
import { SCRAPE_ID_PREFIX, STAMPS_END, type ProfileHeader, type TypeAndUnit } from "@hearth/profile";
import { scaledLimit, releaseBuffer } from "@hearth/runtime";
import { askForMemory, expectWork, maxWorkBytes } from "@hearth/worker-pool";

import { labelsToStore, type MeteringDecision, type SeriesEvaluator } from "../metering/usage-groups.ts";
import { buildServices } from "./build-services.ts";
import { coveredTime, type CoveredTime } from "./covered-time.ts";
import { labelWorkOf, seriesWorkOf, textWorkOf } from "./expected-work.ts";
import { identifyProfile } from "./identify-profile.ts";
import { prefixFilenames, withProfileName } from "./ingest-hints.ts";
import { type PrepareInput, type Relabel, type Relabeling } from "./prepare-input.ts";
import { ProfileRejectedError, type PreparedProfile, type PrepareOutcome } from "./prepared-profile.ts";
import { selectSamples, stripSamples, truncateStacks } from "./reduce-samples.ts";
import { readSampleLabels, weighLabelSets } from "./sample-labels.ts";
import { renameSampleTypes, sampleTypeNames, storedTypes } from "./sample-types.ts";
import { checkDistinctNames, checkLabels, limitWarnings, splitSamples } from "./split-samples.ts";
import { keepGrowth, pendingTotals } from "./totals.ts";
import {
  checkProfileTypes,
  checkSampleCount,
  checkSampleLabels,
  checkSampleTypes,
  checkTime,
  checkTotals,
  malformed,
  profileTooLarge,
} from "./validate-profile.ts";

/** The maximum profile size for tenants that have no size limit of their own. */
const MAX_PROFILE_SIZE_BYTES = 256 << 20;
/**
 * We ask for at most this much memory for a profile's series. `ExpansionBudget` rejects a profile
 * before they take more, and its error is clearer than one about memory.
 */
const MAX_SERIES_BYTES = 128 << 20;
/** The estimated memory of one series, not counting the text of its labels. */
const SERIES_BYTES = 3_000;

const PUSH: Statement = { route: "push" };

export interface PrepareOptions {
  /**
   * The allocator for intermediate data and for the returned rows. It is not used for the
   * decompressed body. Defaults to the heap.
   */
  readonly memory?: Memory;
  /**
   * A callback that is invoked once per profile to apply the tenant's quotas and sampling (keeping
   * only a fraction of the profiles), or undefined if the tenant has no usage groups (the sets of
   * series to which those apply).
   */
  readonly evaluate?: SeriesEvaluator | undefined;
  readonly demangle?: Demangle;
}

/**
 * Turns a pushed profile into rows for the segment writers. It decompresses, decodes and validates
 * the profile, repairs known agent defects, splits the samples by their labels, and applies the
 * tenant's relabeling rules. The function is pure.
 *
 * @returns the rows for each service, or the reason why the profile was rejected.
 * @remarks If a profile has several problems, the order of the checks determines which error the
 *   client sees. We normally validate the labels first, because that check is cheap. We postpone it
 *   if relabeling rules might still fix the labels.
 */
export function preparePprof(
  input: PrepareInput,
  relabeling: Relabeling = {},
  { memory = heap, evaluate, demangle }: PrepareOptions = {},
): PrepareOutcome {
  let decompressedSizeBytes = 0;
  let metering: MeteringDecision | undefined;
  let payload = input.body;
  try {
    const labels = initialLabels(input, relabeling.series);
    payload = decompress(input, labels);
    decompressedSizeBytes = payload.length;
    return prepare(input, relabeling, {
      labels,
      payload,
      memory,
      demangle,
      evaluate: (named) => (metering = evaluate?.(named)),
    });
  } catch (error) {
    return { type: "rejected", ...profileRejection(error), decompressedSizeBytes, metering };
  } finally {
    if (payload !== input.body) releaseBuffer(payload.buffer);
  }
}

/**
 * Sorts and validates the client's labels, adding a default service name if there is none.
 *
 * The labels can still change if the tenant has relabeling rules, or if the profile name has yet to
 * be derived (for uploads to `/ingest`). In those cases we only check for duplicate names here, and
 * do the full validation later.
 */
function initialLabels({ labels, limits, ingest }: PrepareInput, relabel: Relabel | undefined): Labels {
  const hasService = labels.some(({ name }) => name === "service_name");
  const sorted = sortLabels(
    hasService ? labels : [...labels, { name: "service_name", value: "unknown_service" }],
  );
  if (relabel === undefined && ingest === undefined) checkLabels(sorted, limits);
  else checkDistinctNames(sorted);
  return sorted;
}

function decompress({ body, hasGzipEncoding, limits }: PrepareInput, labels: Labels): Uint8Array {
  const maxSizeBytes = maxSizeBytesOf(limits);
  const limit = { maxSizeBytes: Math.min(maxSizeBytes, maxWorkBytes()) };
  if (hasGzipEncoding === true && !isGzip(body))
    throw malformed("body is not gzip data, although its content-encoding says so");
  try {
    return decompressBounded(hasGzipEncoding === true ? gunzipOnce(body, limit) : body, limit);
  } catch (error) {
    if (!(error instanceof ProfileTooLargeError)) throw error;
    // The body may have understated its size, and have exceeded only the main thread's limit.
    expectWork(maxSizeBytes);
    throw profileTooLarge(labels, maxSizeBytes);
  }
}

function maxSizeBytesOf({ maxProfileSizeBytes }: PrepareInput["limits"]): number {
  return maxProfileSizeBytes || scaledLimit(MAX_PROFILE_SIZE_BYTES);
}

interface Decompressed {
  readonly labels: Labels;
  readonly payload: Uint8Array;
  readonly memory: Memory;
  readonly demangle: Demangle | undefined;
  readonly evaluate: (labels: Labels) => MeteringDecision | undefined;
}

function prepare(
  input: PrepareInput,
  relabeling: Relabeling,
  { labels, payload, memory, demangle, evaluate }: Decompressed,
): PreparedProfile {
  const { limits, ingest } = input;
  const sender = recognizeSender(input);
  const repairFunctionIds = ingest !== undefined && sender?.omitsFunctionIds === true;
  const profile = openPprof(payload, { repairFunctionIds, memory });
  const { pprof } = profile;
  expectWork(textWorkOf(pprof));
  checkSampleTypes(profile);
  const request = ingest ? { ...ingest.statement, route: "ingest" as const } : PUSH;
  const { name, sampleTypes } = decideMeaning(pprofEvidence(profile), request, sender);
  const receivedLabels = ingest ? sortLabels(withProfileName(labels, name, request.suffix)) : labels;
  const earlier = ingest?.earlierTotals;
  if (earlier === undefined && sampleTypes.some(({ isTotal }) => isTotal))
    return {
      ...emptyResult(undefined, { labels: receivedLabels, pprof, payload }),
      pendingTotals: pendingTotals(input, receivedLabels, payload),
    };
  const growth =
    earlier && keepGrowth(profile, pprof.timeNanos || ingest.fromNanos || input.nowNanos, earlier);
  renameSampleTypes(profile, sampleTypes);
  if (ingest) prefixFilenames(profile, sender, maxSizeBytesOf(limits));
  const metering = evaluate(receivedLabels);
  const named = labelsToStore(receivedLabels, metering);
  if (named === undefined) return emptyResult(metering, { labels: receivedLabels, pprof, payload });
  if (metering?.action === "strip") stripSamples(profile);
  const { timeNanos, durationNanos, isEnd, ...normalized } = checkAndNormalize(profile, named, input, {
    sender,
    demangle,
  });

  expectWork(seriesWorkOf(pprof.sampleTypes.length, named));
  const types = storedTypes(profile, named, relabeling.sampleType);
  checkTotals(profile, types);
  const selected = selectSamples(profile, types);
  const seriesLabels = reduceSessionId(named, limits.maxSessionsPerSeries);
  // Samples with different labels never merge, so we need not build the labels of too many.
  const sampleLabels = readSampleLabels(profile, selected.samples, (setCount) => {
    checkSampleCount(setCount, named, limits);
    expectWork(seriesWorkOf(setCount * types.length, seriesLabels));
  });
  expectWork(labelWorkOf(sampleLabels.sets, types.length));
  askForMemory(
    Math.min(sampleLabels.sets.length * types.length * seriesBytesOf(seriesLabels), MAX_SERIES_BYTES),
  );
  const weigh = (): Float64Array => weighLabelSets(profile, selected.samples, sampleLabels, types);
  const split = splitSamples({ ...sampleLabels, labels: seriesLabels, weigh, relabeling, limits });
  const identity = identifyProfile(input, { labels, receivedLabels, types, timeNanos, payload });
  const header = headerOf(profile, types, {
    timeNanos,
    durationNanos: Math.max(0, Number(durationNanos)),
    sender: identity.sender + (isEnd ? STAMPS_END : 0),
    profileId: identity.profileId,
  });
  checkProfileTypes(split.groups, header);
  const { services, negativeValues, sampleCount } = buildServices({
    profile,
    types,
    samples: selected.samples,
    sampleLabels,
    groups: split.groups,
    header,
    rowRules: { renameWallCpu: limits.renameWallCpu },
  });
  checkSampleCount(sampleCount, named, limits);
  return {
    type: "prepared",
    services,
    isUnique: identity.isUnique || earlier !== undefined,
    warnings: limitWarnings(split.limitedLabels),
    counts: {
      decompressedSizeBytes: payload.length,
      profileName: labelValue(named, "__name__"),
      receivedSamples: pprof.samples.count,
      negativeValues,
      zeroSamples: selected.zeroSamples,
      relabelDroppedSamples: split.droppedSamples,
      droppedSampleTypes: pprof.sampleTypes.length - types.flatMap(({ columns }) => columns).length,
      truncatedLabels: split.truncatedLabels,
      droppedLabels: split.droppedLabels,
      numericLabels: sampleLabels.numericLabels,
      badSpanIds: sampleLabels.badSpanIds,
      ...normalized,
    },
    metering,
    ...growth,
  };
}

function recognizeSender({ labels, ingest, id }: PrepareInput): Sender | undefined {
  const configuredTypes = [...(ingest?.statement?.displayNames?.keys() ?? [])];
  return senderOfProfile(
    (name) => labelValue(labels, name),
    ingest
      ? { route: "ingest", spyName: ingest.spyName, configuredTypes }
      : { route: id?.startsWith(SCRAPE_ID_PREFIX) ? "scraper" : "push" },
  );
}

/**
 * Enforces the tenant's limits, validates the profile, and repairs minor defects that do not
 * justify rejecting it.
 *
 * @throws {ProfileRejectedError} if the profile violates a rule.
 */
function checkAndNormalize(
  profile: WorkingProfile,
  labels: Labels,
  input: PrepareInput,
  { sender, demangle }: { readonly sender: Sender | undefined; readonly demangle: Demangle | undefined },
): NormalizeResult & CoveredTime & { readonly truncatedStacks: number } {
  const { limits, ingest, nowNanos } = input;
  const context = { sender, sampleTypes: sampleTypeNames(profile), ingest, limits };
  const covered = coveredTime(profile.pprof, context);
  checkNotEmpty(profile);
  const timeNanos = checkTime(covered.timeNanos, labels, { nowNanos, ...limits });
  checkSampleLabels(profile, labels, limits);
  const truncatedStacks = truncateStacks(profile, limits.maxProfileStacktraceDepth);
  const normalized = normalizePprof(profile, {
    maxStringBytes: limits.maxProfileSymbolValueLengthBytes,
    language: sender?.language,
    demangle,
  });
  return { ...covered, timeNanos, truncatedStacks, ...normalized };
}

function headerOf(
  profile: WorkingProfile,
  sampleTypes: readonly TypeAndUnit[],
  identity: Pick<ProfileHeader, "timeNanos" | "durationNanos" | "sender" | "profileId">,
): ProfileHeader {
  const { periodType, period } = profile.pprof;
  return {
    ...identity,
    sampleTypes,
    periodType: periodType && { type: profile.text(periodType.type), unit: profile.text(periodType.unit) },
    period: Math.max(0, Number(period)),
  };
}

/**
 * Returns the memory that one series takes on its way into a segment. The size of a profile does
 * not predict that: 400 kB can hold 16,000 sets of sample labels, and those take 50 MB.
 */
function seriesBytesOf(labels: Labels): number {
  return labels.reduce((sum, { name, value }) => sum + 2 * (name.length + value.length), SERIES_BYTES);
}

/**
 * Says why a profile is rejected, given the error that ended its preparation.
 *
 * @throws `error` itself, if the profile is not at fault.
 */
export function profileRejection(error: unknown): Rejection & { readonly isUnreadable: boolean } {
  if (!(error instanceof InvalidArgumentError)) throw error;
  // The general protobuf decoders throw errors without a rejection reason, so we supply one.
  const stated = error.rejection ?? rejection({ reason: "malformed_profile", problem: error.message });
  const isInvalid = [ProfileRejectedError, InvalidPprofError, UnclearMeaningError].some(
    (each) => error instanceof each,
  );
  return { ...stated, isUnreadable: !isInvalid };
}

/** Creates an empty result for a profile that sampling has dropped, or a quota has rejected. */
function emptyResult(
  metering: MeteringDecision | undefined,
  profile: { readonly labels: Labels; readonly pprof: PprofProfile; readonly payload: Uint8Array },
): PreparedProfile {
  const counts = {
    decompressedSizeBytes: profile.payload.length,
    profileName: labelValue(profile.labels, "__name__"),
    language: "",
    receivedSamples: profile.pprof.samples.count,
    negativeValues: 0,
    zeroSamples: 0,
    danglingReferences: 0,
    relabelDroppedSamples: 0,
    droppedSampleTypes: 0,
    numericLabels: 0,
    truncatedLabels: 0,
    droppedLabels: 0,
    badSpanIds: 0,
    truncatedStacks: 0,
    truncatedStrings: 0,
    repairedStrings: 0,
    repairedStacks: 0,
  };
  return { type: "prepared", services: [], counts, metering };
}
