import type { Answer } from "./golden-case.ts";

/** A deliberate difference between Hearth's response and the response recorded from Pyroscope. */
export interface Difference {
  readonly reason: string;
  readonly better: Answer;
}

const refused: Answer = {
  status: 400,
  contentType: "application/json",
  body: { code: "invalid_argument" },
};

/**
 * The expected difference for uploads in a format that Hearth does not support yet. When support
 * for a format is added, remove its entries from `differences`.
 */
const laterFormat: Difference = {
  reason: "/ingest supports only pprof so far; other formats are refused instead of being dropped silently",
  better: refused,
};

/**
 * All deliberate differences from Pyroscope's recorded responses, keyed by `<case>/<step id>`. Each
 * is explained for users in `docs/differences.md`.
 */
export const differences: Readonly<Record<string, Difference>> = {
  "errors-ingest/count-float": laterFormat,
  "errors-ingest/count-past-int64": laterFormat,
  "errors-ingest/count-word": laterFormat,
  "errors-ingest/jfr-junk": laterFormat,
  "errors-ingest/speedscope-junk": laterFormat,
  "errors-ingest/speedscope-schema": laterFormat,
  "errors-ingest/tree-cut": laterFormat,
  "errors-ingest/trie-cut": laterFormat,
  "errors-ingest/format-case": laterFormat,
  "errors-ingest/format-unknown": laterFormat,
  "errors-ingest/lines-fine": laterFormat,
  "errors-ingest/only-newlines": laterFormat,
  "errors-ingest/rate-negative": laterFormat,
  "errors-ingest/rate-word": laterFormat,
  "errors-ingest/units-unknown": laterFormat,
  "errors-push/type-with-dash": {
    reason: "some agents send sample types such as cpu-time; they are stored with underscores",
    better: { status: 200, contentType: "application/json", body: {} },
  },
  "errors-ingest/stored-services": {
    reason: "uploads in unsupported formats are not stored",
    better: { status: 200, contentType: "application/json", body: { names: [] } },
  },
};
