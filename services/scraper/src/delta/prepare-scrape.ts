import { gzipSync } from "node:zlib";
import { DomainError, InvalidArgumentError, shorten } from "@hearth/errors";
import { decodePprof, gunzipBounded, ProfileTooLargeError } from "@hearth/formats/pprof";

import { tooLarge, type Problem } from "../problem.ts";
import { rewritePprof } from "./rewrite-pprof.ts";
import { subtract, type Baseline, type Subtraction } from "./subtract.ts";

export interface ScrapeTask {
  /** The target's response, which may be gzipped. */
  readonly body: Uint8Array<ArrayBuffer>;
  readonly maxSizeBytes: number;
  /** The start of the slot, in whole Unix milliseconds. It becomes the time of the profile. */
  readonly timeMs: number;
  readonly isCumulative: boolean;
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
      readonly baseline: TimedBaseline | undefined;
      readonly outcome: Subtraction["outcome"] | undefined;
    };

/** Turns a response into the profile to push. It is CPU-bound, so call it in a worker thread. */
export function prepareScrape(task: ScrapeTask): PreparedScrape {
  try {
    return prepare(task);
  } catch (error) {
    if (error instanceof ProfileTooLargeError)
      return { type: "refused", problem: tooLarge(task.maxSizeBytes) };
    if (!(error instanceof DomainError)) throw error;
    const message = `the response is not a pprof profile: ${shorten(error.message)}`;
    const remedy = "correct the port or the path, and don't set the parameter debug";
    return { type: "refused", problem: { reason: "malformed", message, remedy } };
  }
}

function prepare({ body, maxSizeBytes, timeMs, isCumulative, previous }: ScrapeTask): PreparedScrape {
  const bytes = gunzipBounded(body, { maxSizeBytes });
  const pprof = decodePprof(bytes);
  if (pprof.sampleTypes.length === 0) throw new InvalidArgumentError("it has no sample types");
  const samples = isCumulative ? subtract(pprof, previous) : undefined;
  const durationMs = samples?.outcome === "delta" ? timeMs - previous!.timeMs : undefined;
  // The copy has a buffer of its own, which can be transferred.
  const encode = () =>
    new Uint8Array(gzipSync(rewritePprof(bytes, { timeMs, durationMs, samples }), { level: 1 }));
  return {
    type: "prepared",
    profile: samples?.columns.length === 0 ? undefined : encode(),
    baseline: samples && { ...samples.baseline, timeMs },
    outcome: samples?.outcome,
  };
}
