import { Spread_Kind } from "@hearth/proto/hearth/query/v1";

import type { QueryScope } from "../../plan/query-scope.ts";

/** See `Spread` in `query.proto`. */
export interface Spread {
  readonly kind: Spread_Kind;
  readonly startMs: number;
  readonly endMs: number;
}

/** We look this far back for profiles that reach into the range. */
const LOOKBACK_MS = 15 * 60_000;
/** The profiles after the range tell how long the last ones of a gauge hold. */
const LOOKAHEAD_MS = 2 * 60_000;

/** Says what must be read to fill the time of a spread. */
export function spreadScope({
  kind,
  startMs,
  endMs,
}: Spread): Pick<QueryScope, "range" | "wholeSums" | "keepsRows"> {
  const keepsRows = kind === Spread_Kind.GAUGE;
  return {
    range: { startMs: startMs - LOOKBACK_MS, endMs: endMs - 1 + (keepsRows ? LOOKAHEAD_MS : 0) },
    wholeSums: true,
    keepsRows,
  };
}
