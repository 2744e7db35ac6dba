import { exactToBigInt } from "@hearth/columns";
import type { Label } from "@hearth/labels";
import type { ProfileColumns } from "@hearth/profile";
import { checkSymbols, stringAt, type Symbols } from "@hearth/symbols";
import type { PrepareInput, PrepareLimits, Relabeling } from "../../src/prepare/pprof/prepare-input.ts";
import { preparePprof } from "../../src/prepare/pprof/prepare-pprof.ts";
import type { PreparedProfile } from "../../src/prepare/pprof/prepared-profile.ts";

/**
 * Helpers for the tests in this folder. They build inputs with default values and convert prepared
 * profiles to plain objects.
 */

export const defaultLimits: PrepareLimits = {
  labels: { maxLabelNamesPerSeries: 30, maxLabelNameLengthBytes: 1024, maxLabelValueLengthBytes: 2048 },
  disableLabelSanitization: true,
  maxSessionsPerSeries: 0,
  maxProfileSizeBytes: 4 << 20,
  maxProfileStacktraceSamples: 16_000,
  maxProfileStacktraceSampleLabels: 100,
  maxSampleLabelValues: 0,
  maxProfileStacktraceDepth: 1000,
  maxProfileSymbolValueLengthBytes: 65_535,
  rejectOlderThanMs: 3_600_000,
  rejectNewerThanMs: 600_000,
  renameWallCpu: true,
};

export const nowNanos = 1_795_405_220_000_000_000n;

export function labelsOf(set: Readonly<Record<string, string>>): Label[] {
  return Object.entries(set).map(([name, value]) => ({ name, value }));
}

export interface InputChanges extends Partial<Omit<PrepareInput, "labels" | "limits">> {
  readonly labels?: Readonly<Record<string, string>> | readonly Label[];
  readonly limits?: Partial<PrepareLimits>;
}

export function inputOf(body: Uint8Array, changes: InputChanges = {}): PrepareInput {
  const labels = changes.labels ?? { __name__: "process_cpu", service_name: "shop" };
  return {
    tenant: "acme",
    nowNanos,
    ...changes,
    body,
    labels: Array.isArray(labels) ? labels : labelsOf(labels as Readonly<Record<string, string>>),
    limits: { ...defaultLimits, ...changes.limits },
  };
}

/** Prepares a profile, and throws if the profile is rejected or ends up with invalid symbols. */
export function prepared(
  body: Uint8Array,
  changes: InputChanges = {},
  relabeling: Relabeling = {},
): PreparedProfile {
  const outcome = preparePprof(inputOf(body, changes), relabeling);
  if (outcome.type === "rejected") throw new Error(`rejected: ${outcome.reason}: ${outcome.message}`);
  for (const { profile } of outcome.services) checkSymbols(profile.symbols);
  return outcome;
}

/** Returns `reason: message` if the profile is rejected, otherwise `accepted`. */
export function rejection(body: Uint8Array, changes: InputChanges = {}, relabeling: Relabeling = {}): string {
  const outcome = preparePprof(inputOf(body, changes), relabeling);
  return outcome.type === "rejected" ? `${outcome.reason}: ${outcome.message}` : "accepted";
}

/** A readable view of a stored row, for use in assertions. */
export interface RowView {
  /**
   * The row's labels as `name=value` pairs in stored order, omitting the labels that describe the
   * profile type.
   */
  readonly labels: string;
  readonly profileType: string;
  /**
   * The value of each sample. The key is the stack trace (`leaf;…;root`), followed by the span ID
   * and trace ID in hex if the sample has them.
   */
  readonly samples: Readonly<Record<string, bigint>>;
}

const TYPE_LABELS = new Set([
  "__profile_type__",
  "__service_name__",
  "__type__",
  "__unit__",
  "__period_type__",
  "__period_unit__",
]);

export function rowsOf({ services }: PreparedProfile): RowView[] {
  return services.flatMap(({ profile }) =>
    Array.from({ length: profile.rows.count }, (_, row) => rowView(profile, row)),
  );
}

export function rowView({ series, rows, samples, symbols }: ProfileColumns, row: number): RowView {
  const { labels } = series[rows.series[row]!]!;
  const view: Record<string, bigint> = {};
  let total = 0n;
  for (let at = rows.firstSample[row]!; at < rows.firstSample[row + 1]!; at++) {
    const ids = [
      samples.spanId?.subarray(8 * at, 8 * at + 8),
      samples.traceId?.subarray(16 * at, 16 * at + 16),
    ];
    const key = [stackOf(symbols, samples.stacktrace[at]!), ...ids.map(hexOrNothing)]
      .filter((part) => part !== "")
      .join(" ");
    if (key in view) throw new Error(`row contains a sample twice: ${key}`);
    view[key] = exactToBigInt(samples.value, at);
    total += view[key];
  }
  if (exactToBigInt(rows.total, row) !== total)
    throw new Error("total of a row differs from the sum of its samples");
  return {
    labels: labels
      .filter(({ name }) => !TYPE_LABELS.has(name))
      .map(({ name, value }) => `${name}=${value}`)
      .join(" "),
    profileType: labels.find(({ name }) => name === "__profile_type__")?.value ?? "",
    samples: view,
  };
}

function hexOrNothing(id: Uint8Array | undefined): string {
  return id === undefined || id.every((byte) => byte === 0) ? "" : Buffer.from(id).toString("hex");
}

/**
 * Formats a stack trace as a list of function names, leaf first, including inlined calls. A frame
 * that has no function is shown as its address.
 */
export function stackOf(symbols: Symbols, stacktrace: number): string {
  const { stacktraces, locations, lines, functions, strings } = symbols;
  const frames: string[] = [];
  for (let node = stacktrace; node !== 0; node = stacktraces.parent[node]!) {
    const location = stacktraces.location[node]!;
    const first = locations.firstLine[location]!;
    const end = locations.firstLine[location + 1]!;
    if (first === end) frames.push(`0x${locations.addressLow[location]!.toString(16)}`);
    for (let line = first; line < end; line++) {
      frames.push(stringAt(strings, functions.name[lines.functionIndex[line]!]!));
    }
  }
  return frames.join(";");
}
