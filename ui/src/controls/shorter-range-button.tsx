import { formatDuration } from "@hearth/wording/times";
import type { VNode } from "preact";

import { setParams, useAddress } from "../address/router.ts";
import { shorterRanges } from "../time/shorter-range.ts";
import { useNow, useRangeText } from "../time/use-time-range.ts";

/** Offers the range that the server has suggested for a query that was too slow. */
export function ShorterRangeButton({ lengthMs }: { readonly lengthMs: number }): VNode | undefined {
  const params = shorterRanges({ get: useAddress().get, page: useRangeText(), nowMs: useNow() }, lengthMs);
  return (
    params && (
      <button class="button main" onClick={() => setParams(params)}>
        Shorten the range to {formatDuration(lengthMs)}
      </button>
    )
  );
}
