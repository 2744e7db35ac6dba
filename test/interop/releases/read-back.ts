import { ProfileSchema, type Profile } from "@hearth/proto/google/v1";
import { LabelValuesResponseSchema } from "@hearth/proto/types/v1";

import type { CompactService, CompactUpload, Frame } from "./compact-set.ts";
import { ask, postAll, type Clip, type Target } from "./replay.ts";

const QUERIER = "querier.v1.QuerierService";

/**
 * Sends each clip once, at its recorded time, and queries it back. The result has the names, files
 * and lines that Hearth stores, whatever the format of the uploads was.
 */
export async function readBack(
  target: Target,
  service: { readonly name: string; readonly cpuProfileType: string },
  clipsByRun: ReadonlyMap<string, readonly Clip[]>,
  signal: AbortSignal,
): Promise<CompactService> {
  const frames = new Table<Frame>();
  const stacks = new Table<number[]>();
  const runs: Record<string, CompactUpload[]> = {};
  for (const [run, clips] of clipsByRun) {
    const labels = { service_name: service.name, version: run };
    await postAll(
      target,
      clips.map((clip) => clip.request(clip.startMs, labels)),
      signal,
    );
    runs[run] = [];
    for (const { pod, startMs, durationMs } of clips) {
      // The range is short, because the next upload may begin a little before this one ends.
      const range = { start: startMs, end: startMs + Math.floor(durationMs / 2) };
      const profiles = await fetchByEndpoint(
        target,
        { pod, range, profileType: service.cpuProfileType },
        signal,
      );
      const samples = [...profiles].flatMap(([endpoint, profile]) =>
        samplesOf(profile).map(({ stack, value }) => {
          const index = stacks.indexOf(stack.map((frame) => frames.indexOf(frame)));
          return endpoint === "" ? ([index, value] as const) : ([index, value, endpoint] as const);
        }),
      );
      runs[run].push({ pod, startMs, durationMs, samples });
    }
  }
  return { profileType: service.cpuProfileType, frames: frames.items, stacks: stacks.items, runs };
}

/** Returns a profile for each endpoint. The samples without one have the key "". */
async function fetchByEndpoint(
  target: Target,
  { pod, range, profileType }: { pod: string; range: { start: number; end: number }; profileType: string },
  signal: AbortSignal,
): Promise<Map<string, Profile>> {
  const { names } = await ask(
    target,
    {
      method: `${QUERIER}/LabelValues`,
      request: { name: "endpoint", matchers: [`{pod="${pod}"}`], ...range },
      response: LabelValuesResponseSchema,
    },
    signal,
  );
  const profiles = new Map<string, Profile>();
  for (const endpoint of ["", ...names]) {
    const request = {
      profileTypeID: profileType,
      labelSelector: `{pod="${pod}",endpoint="${endpoint}"}`,
      ...range,
    };
    const call = { method: `${QUERIER}/SelectMergeProfile`, request, response: ProfileSchema };
    profiles.set(endpoint, await ask(target, call, signal));
  }
  return profiles;
}

function samplesOf(profile: Profile): { stack: Frame[]; value: number }[] {
  const text = (index = 0n): string => profile.stringTable[Number(index)] ?? "";
  const functions = new Map(profile.function.map((entry) => [entry.id, entry]));
  const locations = new Map(
    profile.location.map(({ id, line: lines }) => [
      id,
      lines.map(({ functionId, line }): Frame => {
        const { name, filename } = functions.get(functionId) ?? {};
        return [text(name), text(filename), Number(line)];
      }),
    ]),
  );
  return profile.sample.map(({ locationId, value }) => ({
    stack: locationId.flatMap((id) => locations.get(id) ?? []),
    value: Number(value[0]),
  }));
}

/** Numbers distinct values in the order in which they are first seen. */
class Table<T> {
  readonly items: T[] = [];
  readonly #indexes = new Map<string, number>();

  indexOf(item: T): number {
    const key = JSON.stringify(item);
    const index = this.#indexes.get(key) ?? this.items.push(item) - 1;
    this.#indexes.set(key, index);
    return index;
  }
}
