/**
 * Replays two minutes of three programs, which perf recorded and the eBPF profiler's own reporter
 * encoded. Version 1.1.0 of `prices`, a Python program, compiles a regular expression in a loop.
 * The file has one resource for each program, with its name in `container.id`.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { ExportProfilesServiceRequestSchema as ExportSchema } from "@hearth/proto/opentelemetry/proto/collector/profiles/v1development";

const RECORDING = gunzipSync(readFileSync(join(import.meta.dirname, "ebpf-recording.pb.gz")));
const PROFILE_NANOS = 5_000_000_000n;

/** The time that one replay covers. */
export const RECORDING_MS = 120_000;

/** The ID of the container that each program runs in. Programs without one are left out. */
export type ContainerIds = Partial<Record<"prices-1.0.0" | "prices-1.1.0" | "nginx", string>>;

/** Sends the recording to an OTLP receiver, as if it had started at `startMs`. */
export async function replay(url: string, containerIds: ContainerIds, startMs: number): Promise<void> {
  // Like the profiler's own times, this is no whole millisecond, which lets Hearth notice retries.
  const startNanos = BigInt(startMs) * 1_000_000n + 123_457n;
  const request = fromBinary(ExportSchema, RECORDING);
  request.resourceProfiles = request.resourceProfiles.filter(({ resource }) => {
    const { value } = resource!.attributes.find(({ key }) => key === "container.id")!.value!;
    value.value = containerIds[value.value as keyof ContainerIds];
    return value.value !== undefined;
  });
  for (const { scopeProfiles } of request.resourceProfiles) {
    for (const [index, profile] of scopeProfiles[0]!.profiles.entries()) {
      const shift = startNanos + BigInt(index) * PROFILE_NANOS - profile.timeUnixNano;
      profile.timeUnixNano += shift;
      for (const sample of profile.samples)
        sample.timestampsUnixNano = sample.timestampsUnixNano.map((time) => time + shift);
    }
  }
  const response = await fetch(`${url}/v1development/profiles`, {
    method: "POST",
    headers: { "content-type": "application/x-protobuf" },
    body: toBinary(ExportSchema, request),
  });
  assert.equal(response.status, 200, await response.text());
}
