import { gunzipSync } from "node:zlib";

import { fromBinary, toBinary } from "@bufbuild/protobuf";

import { ProfileSchema } from "@hearth/proto/google/v1";

import { postAll } from "../releases/replay.ts";
import { pushRequest } from "../releases/upload-clips.ts";

/** Fetches 15 seconds of a Go program's CPU time and perhaps its live heap, and pushes them. */
export async function scrape(
  { pod, port, profilesUrl, withHeap }: { pod: string; port: number; profilesUrl: string; withHeap: boolean },
  signal: AbortSignal,
): Promise<void> {
  const download = async (path: string): Promise<Uint8Array> => {
    const response = await fetch(`http://127.0.0.1:${port}/debug/pprof/${path}`, { signal });
    return gunzipSync(await response.bytes());
  };
  const requests = [pushRequest({ __name__: "process_cpu", pod }, await download("profile?seconds=15"))];
  if (withHeap)
    requests.push(pushRequest({ __name__: "memory", pod }, withoutAllocations(await download("heap"))));
  await postAll({ url: profilesUrl }, requests, signal);
}

/** Go's first two types count allocations since the start, but a push would need differences. */
function withoutAllocations(pprof: Uint8Array): Uint8Array {
  const profile = fromBinary(ProfileSchema, pprof);
  profile.sampleType.splice(0, 2);
  for (const { value } of profile.sample) value.splice(0, 2);
  profile.sample = profile.sample.filter(({ value }) => value.some(Boolean));
  return toBinary(ProfileSchema, profile);
}
