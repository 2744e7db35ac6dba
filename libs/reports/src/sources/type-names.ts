import { isEquivalentType, profileType, sortTypeIds, type ProfileType } from "@hearth/wording/profile-types";

import { NoDataError, quote, quoteIfOdd } from "./no-data.ts";

/** Short names for the profile types that every SDK calls something else. */
const SHORT_NAMES: Readonly<Record<string, RegExp>> = {
  cpu: /^[^:]*:cpu(?:_time)?:/u,
  wall: /^[^:]*:wall:/u,
  alloc: /^[^:]*:alloc_(?:space|size|in_new_tlab_bytes|sample_bytes):/u,
  "alloc-objects": /^[^:]*:alloc_(?:objects|samples|in_new_tlab_objects|sample_objects):/u,
  inuse: /^[^:]*:(?:inuse_space|live_bytes):/u,
  "inuse-objects": /^[^:]*:(?:inuse_objects|live):/u,
  goroutines: /^[^:]*:goroutines?:/u,
  mutex: /^mutex:delay:/u,
  block: /^block:delay:/u,
};

/** Naming a type searches all others, and a service may have a thousand. */
const MAX_NAMED_TYPES = 30;

export const TYPE_NAMES: readonly string[] = Object.keys(SHORT_NAMES);

/**
 * Returns the profile type that the user means.
 *
 * @param wanted - a short name, a sample type such as `alloc_space`, the start of an ID such as
 *   `mutex:contentions`, or an ID.
 * @param owner - names what has the types, for the error.
 * @throws {NoDataError} if none of the types fits.
 */
export function chooseType(wanted: string, typeIds: readonly string[], owner: string): string {
  const id = findType(wanted, sortTypeIds(typeIds));
  if (id !== undefined) return id;
  throw new NoDataError(
    `${owner} has no profiles of the type ${quote(wanted)}; it has ${nameTypes(typeIds).join(", ")}`,
  );
}

/** Describes a type for a report. Its sender chooses its name, so an odd one is quoted. */
export function reportedType(id: string): ProfileType {
  const type = profileType(id);
  return /^[\w-]{1,30}(?: [\w-]{1,30}){0,4}$/u.test(type.name) ? type : { ...type, name: quote(type.name) };
}

/**
 * Returns the shortest name of each type that {@link chooseType} accepts for it. A very long list
 * ends with the number of types that are left out.
 */
export function nameTypes(typeIds: readonly string[]): string[] {
  const sorted = sortTypeIds(typeIds);
  const short = TYPE_NAMES.map((name) => ({ name, id: findType(name, sorted) }));
  const names = sorted.slice(0, MAX_NAMED_TYPES).map((id) => {
    const [kind = "", sampleType = ""] = id.split(":");
    return quoteIfOdd(
      short.find((each) => each.id === id)?.name ??
        [sampleType, `${kind}:${sampleType}`].find((name) => findType(name, sorted) === id) ??
        id,
    );
  });
  return sorted.length > names.length ? [...names, `and ${sorted.length - names.length} more`] : names;
}

function findType(wanted: string, sorted: readonly string[]): string | undefined {
  const name = wanted === "heap" ? "inuse" : wanted;
  const pattern = Object.hasOwn(SHORT_NAMES, name) ? SHORT_NAMES[name] : undefined;
  return (
    sorted.find((id) => id === name || pattern?.test(id)) ??
    sorted.find((id) => id.includes(name) && id.split(":")[1] === name) ??
    sorted.find((id) => id.startsWith(`${name}:`)) ??
    sorted.find((id) => name.includes(":") && isEquivalentType(id, name))
  );
}
