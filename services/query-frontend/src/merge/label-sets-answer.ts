import { create, fromBinary, toBinary, toJsonString } from "@bufbuild/protobuf";
import { isClassicLabelName, type Label } from "@hearth/labels";
import { SeriesReportSchema } from "@hearth/proto/hearth/query/v1";
import { SeriesResponseSchema } from "@hearth/proto/querier/v1";

import { PROFILE_TYPE_LABEL, profileTypeOrNone } from "../request/selectors.ts";
import { labelsOf, distinctLabelSets } from "./label-sets.ts";
import type { EncodedAnswer } from "./encoded-answer.ts";
import type { MessageFormat } from "./message-format.ts";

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
  /**
   * Whether to add the `__name__` and `__type__` labels, which are derived from the profile type.
   */
  readonly withTypeParts: boolean;
}

/**
 * Merges, deduplicates and sorts the reported label sets, and encodes them as a
 * `querier.v1.SeriesResponse`.
 */
export function encodeLabelSetsAnswer(
  reports: EncodedLabelSets,
  options: LabelSetOptions,
  format: MessageFormat,
): EncodedAnswer {
  const labelsSet = mergeLabelSets(reports, options).map((labels) => ({ labels }));
  const answer = create(SeriesResponseSchema, { labelsSet });
  const bytes =
    format === "binary"
      ? toBinary(SeriesResponseSchema, answer)
      : new TextEncoder().encode(toJsonString(SeriesResponseSchema, answer));
  return { bytes, isCut: false };
}

function mergeLabelSets(
  reports: EncodedLabelSets,
  { onlyClassicNames, onlyLabelled, withTypeParts }: LabelSetOptions,
): Label[][] {
  const reported = reports
    .flatMap((report) => fromBinary(SeriesReportSchema, report).labelSets)
    .map(labelsOf);
  const sets = withTypeParts ? reported.map(withParts) : reported;
  const shown = onlyClassicNames
    ? sets.map((labels) => labels.filter(({ name }) => isClassicLabelName(name)))
    : sets;
  const united = distinctLabelSets(shown);
  // A series that has none of the requested labels normally appears as an empty label set. If no
  // series has any of the labels, we return an empty list rather than a single empty set.
  const isEmpty = united.every((labels) => labels.length === 0);
  return isEmpty || onlyLabelled ? united.filter((labels) => labels.length > 0) : united;
}

function withParts(labels: readonly Label[]): Label[] {
  const id = labels.find(({ name }) => name === PROFILE_TYPE_LABEL)?.value ?? "";
  const type = profileTypeOrNone(id);
  if (!type) return [...labels];
  return [...labels, { name: "__name__", value: type.name }, { name: "__type__", value: type.sampleType }];
}
