/*
 * A merged pprof profile has no labels, so a client cannot tell which commit a frame came from.
 * Grafana therefore expects the repository and commit in each mapping's build ID, as JSON.
 */
import { labelValue } from "@hearth/labels";
import { stringAt, type MappingColumns, type StringColumn, type Symbols } from "@hearth/symbols";
import type { ProfileColumns } from "./profile-columns.ts";

/**
 * The limit on the total size of the rewritten build IDs. Each build ID repeats the label values,
 * so a crafted profile with many mappings could otherwise grow enormously.
 */
const MAX_ADDED_BYTES = 2 ** 20;
const encoder = new TextEncoder();

/**
 * Copies the labels `service_repository`, `service_git_ref` and `service_root_path` into the build
 * IDs. All series of a profile share the same mappings, so a label is copied only if it has the
 * same value in every series.
 */
export function withSourceVersion(profile: ProfileColumns): ProfileColumns {
  const repository = commonValue(profile, "service_repository");
  const gitRef = commonValue(profile, "service_git_ref");
  const rootPath = commonValue(profile, "service_root_path");
  if ((repository ?? gitRef ?? rootPath) === undefined) return profile;
  const symbols = withAllLocationsMapped(profile.symbols);
  const { strings, mappings } = symbols;
  const added: Uint8Array[] = [];
  const replacements = new Map<number, number>();
  let addedBytes = 0;
  for (const index of new Set(mappings.buildId.subarray(1))) {
    const old = stringAt(strings, index);
    const json = JSON.stringify({
      repository,
      git_ref: gitRef,
      build_id: plainBuildId(old) || undefined,
      root_path: rootPath,
    });
    if (json === old) continue;
    const bytes = encoder.encode(json);
    addedBytes += bytes.length;
    if (addedBytes > MAX_ADDED_BYTES) break;
    replacements.set(index, strings.offsets.length - 1 + added.length);
    added.push(bytes);
  }
  const buildId = mappings.buildId.map((index, mapping) =>
    mapping === 0 ? 0 : (replacements.get(index) ?? index),
  );
  return {
    ...profile,
    symbols: { ...symbols, strings: withStrings(strings, added), mappings: { ...mappings, buildId } },
  };
}

/** Returns the binary's own build ID, without the JSON that {@link withSourceVersion} adds. */
export function plainBuildId(stored: string): string {
  if (!stored.startsWith('{"')) return stored;
  try {
    const buildId = (JSON.parse(stored) as Record<string, unknown>)["build_id"];
    return typeof buildId === "string" ? buildId : "";
  } catch {
    return stored;
  }
}

function commonValue({ series }: ProfileColumns, name: string): string | undefined {
  const value = labelValue(series[0]?.labels ?? [], name);
  return value !== "" && series.every(({ labels }) => labelValue(labels, name) === value) ? value : undefined;
}

/**
 * Assigns all locations without a mapping to a new, empty mapping, whose build ID can hold the
 * JSON. Profiles of interpreted languages need this, because they have no mappings at all.
 */
function withAllLocationsMapped(symbols: Symbols): Symbols {
  const { locations, mappings } = symbols;
  if (!locations.mapping.includes(0, 1)) return symbols;
  const added = mappings.flags.length;
  const mapping = locations.mapping.map((own, location) => (own === 0 && location > 0 ? added : own));
  return { ...symbols, locations: { ...locations, mapping }, mappings: withEmptyMapping(mappings) };
}

function withEmptyMapping(from: MappingColumns): MappingColumns {
  const longer = (column: Uint32Array): Uint32Array => Uint32Array.from([...column, 0]);
  return {
    startLow: longer(from.startLow),
    startHigh: longer(from.startHigh),
    limitLow: longer(from.limitLow),
    limitHigh: longer(from.limitHigh),
    offsetLow: longer(from.offsetLow),
    offsetHigh: longer(from.offsetHigh),
    filename: longer(from.filename),
    buildId: longer(from.buildId),
    flags: Uint8Array.from([...from.flags, 0]),
  };
}

function withStrings(strings: StringColumn, added: readonly Uint8Array[]): StringColumn {
  let end = strings.offsets.at(-1)!;
  const bytes = new Uint8Array(added.reduce((sum, { length }) => sum + length, end));
  const offsets = new Uint32Array(strings.offsets.length + added.length);
  bytes.set(strings.bytes.subarray(0, end));
  offsets.set(strings.offsets);
  for (const [index, text] of added.entries()) {
    bytes.set(text, end);
    end += text.length;
    offsets[strings.offsets.length + index] = end;
  }
  return { bytes, offsets };
}
