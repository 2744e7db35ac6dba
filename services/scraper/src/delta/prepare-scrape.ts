import { gzipSync } from "node:zlib";
import { DomainError, InvalidArgumentError, shorten } from "@hearth/errors";
import { decodePprof, gunzipBounded, ProfileTooLargeError } from "@hearth/formats/pprof";

import type { Download } from "../http/download.ts";
import { ScrapeError, tooLarge, type Problem } from "../problem.ts";
import { rewritePprof, type NewSamples } from "./rewrite-pprof.ts";
import { scaleRecording, type Recording } from "./scale-recording.ts";
import { subtract, zeroBaseline, type Baseline, type Subtraction } from "./subtract.ts";
import { undoEncoding } from "./undo-encoding.ts";

export interface ScrapeTask extends Download {
  readonly maxSizeBytes: number;
  /** The start of the slot, in whole Unix milliseconds. It becomes the time of the profile. */
  readonly timeMs: number;
  /** Tells how the values must be read; see `Answer`. */
  readonly answer: Recording | "totals" | "deltas";
  readonly previous: TimedBaseline | undefined;
}

export interface TimedBaseline extends Baseline {
  /** The start of the slot in which it was scraped. */
  readonly timeMs: number;
}

export type PreparedScrape =
  | { readonly type: "refused"; readonly problem: Problem }
  | {
      readonly type: "prepared";
      /** Gzipped pprof, or undefined if the scrape yields only a baseline. */
      readonly profile: Uint8Array<ArrayBuffer> | undefined;
      readonly baseline?: TimedBaseline;
      readonly outcome?: Subtraction["outcome"];
    };

/** Turns a response into the profile to push. It is CPU-bound, so call it in a worker thread. */
export function prepareScrape(task: ScrapeTask): PreparedScrape {
  try {
    return prepare(task);
  } catch (error) {
    if (error instanceof ScrapeError) return { type: "refused", problem: error.problem };
    if (error instanceof ProfileTooLargeError)
      return { type: "refused", problem: tooLarge(task.maxSizeBytes) };
    if (!(error instanceof DomainError)) throw error;
    const message = `the response is not a pprof profile: ${shorten(error.message)}`;
    const remedy = "correct the port or the path, and don't set the parameter debug";
    return { type: "refused", problem: { reason: "malformed", message, remedy } };
  }
}

function prepare(task: ScrapeTask): PreparedScrape {
  const { maxSizeBytes, timeMs, answer, previous } = task;
  const bytes = gunzipBounded(undoEncoding(task.body, task.encoding, maxSizeBytes), { maxSizeBytes });
  const pprof = decodePprof(bytes);
  if (pprof.sampleTypes.length === 0) throw new InvalidArgumentError("it has no sample types");
  // The copy has a buffer of its own, which can be transferred.
  const encode = (samples: NewSamples | undefined, durationMs: number | undefined) =>
    new Uint8Array(gzipSync(rewritePprof(bytes, { timeMs, durationMs, samples }), { level: 1 }));
  if (typeof answer === "object") {
    const scaled = scaleRecording(pprof, answer);
    return { type: "prepared", profile: encode(scaled, scaled.durationMs) };
  }
  const samples = subtract(pprof, previous);
  if (!samples) return { type: "prepared", profile: encode(undefined, undefined) };
  const { columns, baseline, outcome } = samples;
  const durationMs = outcome === "delta" ? timeMs - previous!.timeMs : undefined;
  return {
    type: "prepared",
    profile: columns.length === 0 ? undefined : encode(samples, durationMs),
    baseline: { ...(answer === "deltas" ? zeroBaseline(baseline) : baseline), timeMs },
    outcome,
  };
}
