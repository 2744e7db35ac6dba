/**
 * Turns the SDKs' uploads into clips. A replayed upload differs from the recorded one only in its
 * time, the name of its service, and a `version` label. The samples stay as they are.
 */
import { gunzipSync, gzipSync } from "node:zlib";

import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import { decodePprof, isGzip } from "@hearth/formats/pprof";
import { ProfileSchema } from "@hearth/proto/google/v1";
import { PushRequestSchema } from "@hearth/proto/push/v1";
import { ProtoWriter } from "@hearth/testing";

import type { Upload } from "./recording.ts";
import { looped, stretched, type Clip, type HttpRequest, type TimedClip } from "./replay.ts";

const NANOS_PER_MS = 1_000_000n;
const PPROF_TIME_FIELD = 9;
/** These types show a state, and not what happened in an interval. */
const GAUGE_TYPES = new Set(["inuse_space", "goroutine"]);

export interface UploadClip extends Clip {
  /** The sample types of a pprof profile. A JFR recording has none. */
  readonly sampleTypes: readonly string[];
}

export async function clipsOf(uploads: readonly Upload[]): Promise<UploadClip[]> {
  const clips = await Promise.all(
    uploads.map(async (upload) =>
      upload.url.startsWith("/ingest") ? ingestClip(upload) : pushClips(upload),
    ),
  );
  return clips.flat();
}

/** Fills a side with each kind of profile separately, because their intervals can differ. */
export function sideOf(clips: readonly UploadClip[]): TimedClip[] {
  return [...Map.groupBy(clips, ({ sampleTypes }) => sampleTypes.join()).values()].flatMap((own) =>
    own[0]?.sampleTypes.some((type) => GAUGE_TYPES.has(type)) ? stretched(own) : looped(own),
  );
}

/** Builds a request to the push API for one profile. */
export function pushRequest(labels: Readonly<Record<string, string>>, pprof: Uint8Array): HttpRequest {
  const series = {
    labels: Object.entries(labels).map(([name, value]) => ({ name, value })),
    samples: [{ rawProfile: pprof }],
  };
  return {
    path: "/push.v1.PusherService/Push",
    headers: { "content-type": "application/proto" },
    body: toBinary(PushRequestSchema, create(PushRequestSchema, { series: [series] })),
  };
}

/** Sets the time of an uncompressed pprof profile by appending it, since the last value wins. */
export function withTime(pprof: Uint8Array, timeMs: number): Uint8Array<ArrayBuffer> {
  const time = new ProtoWriter().number(PPROF_TIME_FIELD, BigInt(timeMs) * NANOS_PER_MS).finish();
  return gzipSync(Buffer.concat([pprof, time]), { level: 1 });
}

/** The SDK for Python uses the push API, and sends its CPU and memory profiles together. */
function pushClips({ pod, bodyBase64 }: Upload): UploadClip[] {
  const { series } = fromBinary(PushRequestSchema, uncompressed(Buffer.from(bodyBase64, "base64")));
  return series.flatMap(({ labels: pairs, samples }) =>
    samples.map(({ rawProfile }): UploadClip => {
      const pprof = uncompressed(rawProfile);
      const { timeNanos, durationNanos } = decodePprof(pprof);
      const recordedLabels = Object.fromEntries(pairs.map(({ name, value }) => [name, value]));
      return {
        pod,
        startMs: Number(timeNanos / NANOS_PER_MS),
        durationMs: Number(durationNanos / NANOS_PER_MS),
        sampleTypes: sampleTypesOf(pprof),
        request: (timeMs, labels) => pushRequest({ ...recordedLabels, ...labels }, withTime(pprof, timeMs)),
      };
    }),
  );
}

/** The other SDKs use `/ingest`. Node.js sends a bare profile, and Go and Java send a form. */
async function ingestClip({ pod, url, headers, bodyBase64 }: Upload): Promise<UploadClip> {
  const query = Object.fromEntries(new URLSearchParams(url.slice(url.indexOf("?"))));
  const { from = "", until = "", name = "" } = query;
  const body = Buffer.from(bodyBase64, "base64");
  const isForm = headers["content-type"]?.startsWith("multipart/") === true;
  const form = isForm ? await new Response(body, { headers }).formData() : undefined;
  // A JFR recording gets its time from the query, but pprof states its own.
  const pprof =
    query["format"] === "jfr"
      ? undefined
      : uncompressed(form ? await (form.get("profile") as File).bytes() : body);
  const durationMs = toMs(until) - toMs(from);
  return {
    pod,
    startMs: toMs(from),
    durationMs,
    sampleTypes: pprof === undefined ? [] : sampleTypesOf(pprof),
    request(timeMs, { service_name, version }) {
      const path = `/ingest?${new URLSearchParams({
        ...query,
        name: name.replace(/^[^{]*\{/u, `${service_name}{${version ? `version=${version},` : ""}`),
        from: String(timeMs),
        until: String(timeMs + durationMs),
      }).toString()}`;
      if (pprof === undefined) return { path, headers, body };
      const profile = withTime(pprof, timeMs);
      return form ? { path, body: withProfile(form, profile) } : { path, headers, body: profile };
    },
  };
}

function sampleTypesOf(pprof: Uint8Array): string[] {
  const { sampleType, stringTable } = fromBinary(ProfileSchema, pprof);
  return sampleType.map(({ type }) => stringTable[Number(type)] ?? "");
}

function withProfile(form: FormData, profile: Uint8Array<ArrayBuffer>): FormData {
  const copy = new FormData();
  for (const [name, value] of form)
    copy.set(name, name === "profile" ? new File([profile], "profile.pprof") : value);
  return copy;
}

/** Go states times in nanoseconds, and the others in seconds. */
function toMs(time: string): number {
  return time.length > 10 ? Number(BigInt(time) / NANOS_PER_MS) : Number(time) * 1000;
}

export function uncompressed(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  return isGzip(bytes) ? gunzipSync(bytes) : Buffer.from(bytes);
}
