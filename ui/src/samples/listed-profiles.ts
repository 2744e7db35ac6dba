import type { ListedProfile as ListedProfileMessage } from "@hearth/proto/hearth/v1";
import type { Json } from "@hearth/reports/text/api";
import { isUserLabel } from "@hearth/reports/text/filters";
import { compareNames } from "@hearth/reports/text/names";
import { sortTypeIds } from "@hearth/reports/text/profile-types";

export type ListedProfile = Json<ListedProfileMessage>;

/** The samples of a span or trace in one service and profile type. */
export interface SpanPart {
  readonly service: string;
  readonly typeId: string;
  readonly total: number;
  readonly firstMs: number;
  readonly lastMs: number;
  readonly spanNames: readonly string[];
}

/** Returns the label that tells the profiles apart best, such as `pod`, or "" if none does. */
export function distinguishingLabel(profiles: readonly ListedProfile[]): string {
  const countOf = (name: string): number => new Set(profiles.map(({ labels }) => labels?.[name])).size;
  const names = [...new Set(profiles.flatMap(({ labels = {} }) => Object.keys(labels)))].filter(isUserLabel);
  const ranked = names
    .map((name) => ({ name, count: countOf(name) }))
    .sort((a, b) => b.count - a.count || compareNames(a.name, b.name));
  return ranked.find(({ count }) => count > 1)?.name ?? "";
}

/** Sums profiles by service and type. The most common types come first, then the largest sums. */
export function spanParts(profiles: readonly ListedProfile[]): SpanPart[] {
  const groups = Map.groupBy(
    profiles,
    ({ labels, profileTypeId }) => `${profileTypeId} ${labels?.["service_name"]}`,
  );
  const parts = [...groups.values()].map((group) => {
    const times = group.map(({ timeMs = 0 }) => timeMs);
    return {
      service: group[0]!.labels?.["service_name"] ?? "",
      typeId: group[0]!.profileTypeId ?? "",
      total: group.reduce((sum, { value = 0 }) => sum + value, 0),
      firstMs: Math.min(...times),
      lastMs: Math.max(...times),
      spanNames: [...new Set(group.flatMap(({ labels }) => labels?.["span_name"] ?? []))],
    };
  });
  const typeIds = sortTypeIds(parts.map(({ typeId }) => typeId));
  return parts.sort((a, b) => typeIds.indexOf(a.typeId) - typeIds.indexOf(b.typeId) || b.total - a.total);
}
