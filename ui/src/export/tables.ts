/* A CSV file has no place for a caption, so each row names its unit and its scope. */
import type { ProfileAnalysis } from "@hearth/analysis";
import type { Comparison, ServiceChanges } from "@hearth/findings";
import { stackUnitOf } from "@hearth/reports/text/export-captions";
import { nanosPerUnit, type ProfileType } from "@hearth/reports/text/profile-types";

export type Table = readonly (readonly (string | number | undefined)[])[];

/** @param options.scale - turns the values into those on the page. */
export function functionTable(
  { functions }: ProfileAnalysis,
  { scale, unit, scope }: { readonly scale: number; readonly unit: string; readonly scope: string },
): Table {
  const shown = (value: number): number => (scale === 1 ? value : rounded(value * scale));
  return [
    ["function", "owner", "self", "total", "unit", "scope"],
    ...functions.map(({ name, owner, self, total }) => [name, owner, shown(self), shown(total), unit, scope]),
  ];
}

/** The sides may differ in length, so the table has their levels, as the page does. */
export function comparisonTable(
  { a, b, functions, levelsAreTotals }: Comparison,
  type: ProfileType,
  scopes: Readonly<Record<"a" | "b", string>>,
): Table {
  const { unit, divisor } = levelUnitOf(type, levelsAreTotals);
  const [perA, perB] = [a, b].map(({ level, total }) => level / total / divisor) as [number, number];
  return [
    [
      "function",
      "owner",
      "self_a",
      "self_b",
      "total_a",
      "total_b",
      "unit",
      "same_work_change",
      "same_work_change_low",
      "same_work_change_high",
      "is_significant",
      "change",
      "scope_a",
      "scope_b",
    ],
    ...functions.map((row) => [
      row.name,
      row.owner,
      ...[row.selfA * perA, row.selfB * perB, row.totalA * perA, row.totalB * perB].map(rounded),
      unit,
      ...[row.sameWorkChange, row.sameWorkChangeLow, row.sameWorkChangeHigh].map((share) =>
        rounded(share * a.total * perA),
      ),
      String(row.isSignificant),
      rounded(rounded(row.totalB * perB) - rounded(row.totalA * perA)),
      scopes.a,
      scopes.b,
    ]),
  ];
}

/** A service's `level` is its usage per second, or for a gauge its mean per instance. */
export function serviceTable(
  rows: readonly ServiceChanges[],
  { unit, isGauge }: ProfileType,
  scope: string,
): Table {
  const levelUnit = `${unit} per ${isGauge ? "instance" : "second"}`;
  return [
    ["service", "level", "previous_level", "unit", "change", "scope"],
    ...rows.map((row) => [row.serviceName, row.level, row.previousLevel, levelUnit, row.periodChange, scope]),
  ];
}

/** Returns the unit in which the page shows levels, and what to divide them by for it. */
function levelUnitOf(type: ProfileType, levelsAreTotals = false): { unit: string; divisor: number } {
  if (type.isGauge || levelsAreTotals) return { unit: stackUnitOf(type), divisor: 1 };
  const nanos = nanosPerUnit(type.unit);
  return nanos
    ? { unit: type.levelUnit, divisor: 1e9 / nanos }
    : { unit: `${type.unit} per second`, divisor: 1 };
}

/** A steady 100 must not come out as 99.99999999999999. */
function rounded(value: number): number {
  return Number(value.toPrecision(10));
}
