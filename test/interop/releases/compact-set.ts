/**
 * The fixture's format. It holds the CPU profiles of some runs as Hearth stores them, with one
 * table of frames and one of stacks per service, and is far smaller than the uploads.
 */
import { join } from "node:path";

import { buildPprof } from "@hearth/testing";

import type { Clip } from "./replay.ts";
import { pushRequest, withTime } from "./upload-clips.ts";

export const FIXTURE_PATH = join(import.meta.dirname, "fixtures", "tuning.json.gz");

export type Frame = readonly [name: string, file: string, line: number];

export interface Tables {
  readonly frames: readonly Frame[];
  /** Each stack lists indexes into `frames`, leaf first. */
  readonly stacks: readonly (readonly number[])[];
}

export interface CompactService extends Tables {
  readonly profileType: string;
  readonly runs: Readonly<Record<string, readonly CompactUpload[]>>;
}

export interface CompactUpload extends Omit<Clip, "request"> {
  readonly samples: readonly (readonly [stack: number, value: number, endpoint?: string])[];
}

export function compactClip(service: Tables & { readonly profileType: string }, upload: CompactUpload): Clip {
  const { pod, startMs, durationMs } = upload;
  const [name = ""] = service.profileType.split(":");
  let pprof: Uint8Array | undefined;
  return {
    pod,
    startMs,
    durationMs,
    request: (timeMs, labels) => {
      pprof ??= compactPprof(service, upload);
      return pushRequest({ __name__: name, __delta__: "false", pod, ...labels }, withTime(pprof, timeMs));
    },
  };
}

/** Encodes an upload as a pprof profile without a time. */
export function compactPprof(
  service: Tables & { readonly profileType: string },
  { durationMs, samples }: CompactUpload,
): Uint8Array {
  const [, type = "", unit = "", periodType = "", periodUnit = ""] = service.profileType.split(":");
  // The builder is much faster if equal frames are the same object.
  const frames = service.frames.map(([name, file, line]) => ({ name, file, line }));
  return buildPprof({
    sampleTypes: [[type, unit]],
    periodType: [periodType, periodUnit],
    durationNanos: durationMs * 1e6,
    samples: samples.map(([stack, value, endpoint]) => ({
      stack: (service.stacks[stack] ?? []).map((index) => frames[index]!),
      values: [value],
      labels: endpoint === undefined ? {} : { endpoint },
    })),
  });
}
