import {
  selectsFormerName,
  FORMER_CPU_NAME,
  formerValue,
  type NameMatcher,
  REPLACED_NAME_LABEL,
} from "../former-name.ts";
import type { LabelColumn, SeriesIndex } from "./series-index.ts";

/**
 * Returns the index with the profile names that a query uses. Node.js CPU profiles are sent as
 * `wall` but stored as `process_cpu`. If the matchers ask for the former name, these series get it
 * back. See `selectsFormerName`. Series keep their numbers and fingerprints.
 */
export function withQueriedProfileNames(index: SeriesIndex, matchers: readonly NameMatcher[]): SeriesIndex {
  const replaced = index.columns.find(({ name }) => name === REPLACED_NAME_LABEL);
  const types = index.columns.find(({ name }) => name === "__profile_type__");
  const marker = (replaced?.values.indexOf(FORMER_CPU_NAME) ?? -1) + 1;
  if (!replaced || !types || marker === 0) return index;
  const isAsked = types.values.map((type) => selectsFormerName(matchers, type));
  if (!isAsked.includes(true)) return index;
  const isRenamed = (series: number): boolean =>
    replaced.valueOf[series] === marker && isAsked[types.valueOf[series]! - 1] === true;
  return { ...index, columns: index.columns.map((column) => withFormerValues(column, isRenamed)) };
}

function withFormerValues(column: LabelColumn, isRenamed: (series: number) => boolean): LabelColumn {
  const { name } = column;
  if (name !== "__name__" && name !== "__profile_type__") return column;
  const values = [...column.values];
  const formerNumbers = column.values.map((value) => {
    const former = formerValue(name, value);
    return values.indexOf(former) + 1 || values.push(former);
  });
  const valueOf = column.valueOf.map((number, series) =>
    number !== 0 && isRenamed(series) ? formerNumbers[number - 1]! : number,
  );
  return { name, values, valueOf };
}
