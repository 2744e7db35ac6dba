import { create } from "@bufbuild/protobuf";
import { type EncodedResponse, encodeJsonList, encodeMessage } from "@hearth/formats/output/message";
import {
  compareBytes,
  compareLabels,
  isClassicLabelName,
  type Label,
  type Labels,
  profileTypeOrNone,
  sortByBytes,
} from "@hearth/labels";
import { commonHeapId } from "@hearth/labels/known-types";
import { encodeLabelSets } from "@hearth/labels/sets";
import { SeriesResponseSchema } from "@hearth/proto/querier/v1";
import { LabelValuesResponseSchema } from "@hearth/proto/types/v1";
import type { ResponseLimit, Encoding } from "@hearth/runtime";

import { PROFILE_TYPE_LABEL } from "../../request/selectors.ts";
import { distinctLabelSets, reportedLabelSets } from "./label-sets.ts";

/** The label sets reported by the query backends. Each element is an encoded `SeriesReport`. */
export type EncodedLabelSets = readonly Uint8Array[];

export interface LabelSetOptions {
  /**
   * Whether to drop labels whose names are not valid under the classic Prometheus rules. This is
   * set for clients that do not accept UTF-8 label names.
   */
  readonly onlyClassicNames: boolean;
  /** Whether to drop series that have none of the requested labels. */
  readonly onlyLabelled: boolean;
  /** Whether to derive the labels `__name__` and `__type__` from the profile type. */
  readonly withTypeLabels: boolean;
  /** A set with a live heap is listed again under its `commonHeapId`, if that is one of these. */
  readonly heapIds: readonly string[];
}

interface LabelSetsInput {
  readonly reports: EncodedLabelSets;
  /**
   * A short list of distinct label sets from the metastore's block index, in place of `reports`.
   */
  readonly indexSets?: readonly Labels[] | undefined;
  readonly options: LabelSetOptions;
  readonly format: Encoding;
}

/** Deduplicates and sorts the reported label sets, and encodes a `querier.v1.SeriesResponse`. */
export function encodeLabelSetsResponse(input: LabelSetsInput, limit: ResponseLimit): EncodedResponse {
  const sets = mergeLabelSets(input, limit);
  const field = SeriesResponseSchema.field.labelsSet.number;
  const bytes =
    input.format === "json"
      ? encodeJsonList("labelsSet", jsonOf(sets), limit)
      : encodeLabelSets(sets, field, limit.check);
  return { bytes, isClamped: false };
}

/** Yields the JSON of each set. Protobuf's JSON omits empty lists and strings. */
function* jsonOf(sets: readonly Label[][]): Generator<string> {
  const texts = new Map<Label, string>();
  const textOf = (label: Label): string => {
    let text = texts.get(label);
    if (!text)
      texts.set(label, (text = JSON.stringify({ name: label.name, value: label.value || undefined })));
    return text;
  };
  for (const set of sets) yield set.length === 0 ? "{}" : `{"labels":[${set.map(textOf).join()}]}`;
}

function mergeLabelSets({ reports, indexSets, options }: LabelSetsInput, limit: ResponseLimit): Label[][] {
  const sets = withCommonHeaps(indexSets ?? reportedLabelSets(reports), options.heapIds);
  const visible = visibleLabelSets(sets, options);
  const united = indexSets ? sortedOnce([...visible]) : distinctLabelSets(visible, limit);
  // A series that has none of the requested labels normally appears as an empty label set. If no
  // series has any of the labels, we return an empty list rather than a single empty set.
  const isEmpty = united.every((labels) => labels.length === 0);
  return isEmpty || options.onlyLabelled ? united.filter((labels) => labels.length > 0) : united;
}

function sortedOnce(sets: Label[][]): Label[][] {
  return sets.sort(compareLabels).filter((set, i) => i === 0 || compareLabels(sets[i - 1]!, set) !== 0);
}

function* withCommonHeaps(sets: Iterable<Labels>, heapIds: readonly string[]): Generator<Labels> {
  const twinOfType = new Map<string, Label | undefined>();
  for (const set of sets) {
    yield set;
    const type = heapIds.length > 0 && set.find(({ name }) => name === PROFILE_TYPE_LABEL);
    if (!type) continue;
    if (!twinOfType.has(type.value)) {
      const value = commonHeapId(type.value) ?? "";
      twinOfType.set(type.value, heapIds.includes(value) ? { name: type.name, value } : undefined);
    }
    const twin = twinOfType.get(type.value);
    if (twin) yield set.map((label) => (label === type ? twin : label));
  }
}

function* visibleLabelSets(
  sets: Iterable<Labels>,
  { onlyClassicNames, withTypeLabels }: LabelSetOptions,
): Generator<Label[]> {
  for (const set of sets) {
    const labels = withTypeLabels ? addTypeLabels(set) : set;
    yield labels
      .filter(({ name }) => !onlyClassicNames || isClassicLabelName(name))
      .sort((a, b) => compareBytes(a.name, b.name));
  }
}

function addTypeLabels(labels: readonly Label[]): Label[] {
  const id = labels.find(({ name }) => name === PROFILE_TYPE_LABEL)?.value ?? "";
  const type = profileTypeOrNone(id);
  if (!type) return [...labels];
  return [...labels, { name: "__name__", value: type.name }, { name: "__type__", value: type.sampleType }];
}

interface StringsInput {
  readonly strings: readonly string[];
  readonly format: Encoding;
  /**
   * Whether to drop strings that are not classic Prometheus label names. This option exists for
   * clients that do not accept UTF-8 names, and must be set only when the strings are label names.
   */
  readonly onlyClassicNames: boolean;
}

/**
 * Deduplicates and sorts `strings`, and encodes them as a `types.v1.LabelValuesResponse`. The
 * result is also a valid `LabelNamesResponse`, because the two messages have the same fields.
 */
export function encodeStringsResponse(
  { strings, onlyClassicNames, format }: StringsInput,
  limit: ResponseLimit,
): EncodedResponse {
  const visible = onlyClassicNames ? strings.filter(isClassicLabelName) : strings;
  const response = create(LabelValuesResponseSchema, { names: sortByBytes([...new Set(visible)]) });
  return { bytes: encodeMessage(LabelValuesResponseSchema, response, format, limit), isClamped: false };
}
