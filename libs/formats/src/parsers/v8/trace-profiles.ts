import { shorten } from "@hearth/errors";
import { isObject, type JsonObject, type JsonReader } from "../../reading/json.ts";
import { MAX_PROFILES } from "../../reading/profiles.ts";

type ChunkedProfile = Record<"nodes" | "samples" | "timeDeltas", unknown[]>;

/** Extracts each thread's CPU profile from a trace saved by the Performance panel of DevTools. */
export function profilesInTrace(events: readonly unknown[], json: JsonReader): JsonObject[] {
  const whole: JsonObject[] = [];
  const chunked = new Map<string, ChunkedProfile>();
  for (const [index, event] of events.entries()) {
    const { name, pid, id, args } = fieldsOf(event);
    const { cpuProfile, timeDeltas } = fieldsOf(fieldsOf(args)["data"]);
    if (name === "CpuProfile" && isObject(cpuProfile)) whole.push(cpuProfile);
    if (name === "ProfileChunk") {
      const key = `${idText(pid)} ${idText(id)}`;
      const profile = chunked.get(key) ?? { nodes: [], samples: [], timeDeltas: [] };
      chunked.set(key, profile);
      const chunk: JsonObject = { ...fieldsOf(cpuProfile), timeDeltas };
      for (const [field, list] of Object.entries(profile))
        for (const item of json.array(chunk[field] ?? [], `${field} of traceEvents[${index}]`))
          list.push(item);
    }
    if (whole.length + chunked.size > MAX_PROFILES)
      throw json.error(
        `too many profiles: limit=${MAX_PROFILES} (not configurable)`,
        "record for a shorter time",
      );
  }
  if (whole.length + chunked.size === 0)
    throw json.error("the trace contains no CPU profile", "record it with JavaScript samples enabled");
  // A trace with both `ProfileChunk` and `CpuProfile` events contains the same samples twice, so we
  // use only the chunks.
  return chunked.size > 0 ? [...chunked.values()] : whole;
}

function fieldsOf(value: unknown): JsonObject {
  return isObject(value) ? value : {};
}

function idText(id: unknown): string {
  return typeof id === "string" || typeof id === "number" ? shorten(String(id)) : "";
}
