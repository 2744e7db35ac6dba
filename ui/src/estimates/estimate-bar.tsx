import { describeEstimate, leastPrecise } from "@hearth/reports/text/estimates";
import {
  describeCall,
  describePlan,
  describeProgress,
  parseExplanation,
} from "@hearth/reports/text/explanations";
import type { VNode } from "preact";

import { setParams, useAddress, wantsExact } from "../address/router.ts";
import { type Call, request } from "../api/http.ts";
import { pendingLoads, useQuery } from "../api/use-query.ts";
import { useStore } from "../browser/store.ts";
import { Dialog } from "../controls/dialog.tsx";

const POLLING = { refreshMs: 1000, isBackground: true };

interface CallsProps {
  readonly calls: readonly Call[];
}

/** States the page's margin of error, and switches between estimates and exact numbers. */
export function EstimateBar({ calls, onExplain }: CallsProps & { readonly onExplain: () => void }): VNode {
  const isExact = wantsExact(useAddress());
  const isReading = useStore(pendingLoads).length > 0 && isExact;
  const progress = useQuery(isReading ? ["progress"] : undefined, fetchProgress, POLLING);
  // An estimate stays on the screen while the exact numbers are loading, and so does its note.
  const estimate = leastPrecise(calls.flatMap((call) => call.estimate ?? []));
  return (
    <section class="estimate-bar" aria-label="Accuracy">
      <p>{estimate ? describeEstimate(estimate) : "This page shows only exact numbers."}</p>
      {isReading && <b>{describeProgress(progress.data ?? {})}</b>}
      <button class="button" onClick={() => setParams({ exact: isExact ? "" : 1 })}>
        {isReading ? "Cancel" : isExact ? "Allow estimates" : "Get exact numbers"}
      </button>
      <button class="button bare" onClick={onExplain}>
        Explain
      </button>
    </section>
  );
}

/** Lists the queries behind the page, the slowest first. */
export function Explanation({ calls, onClose }: CallsProps & { readonly onClose: () => void }): VNode {
  const explained = calls
    .flatMap(({ path, explanation }) => (explanation ? parseExplanation(path, explanation) : []))
    .sort((a, b) => (b.elapsedMs ?? 0) - (a.elapsedMs ?? 0));
  return (
    <Dialog title="The queries behind this page" onClose={onClose}>
      {explained.length === 0 && <p>No query has read profiles for this page.</p>}
      {explained.map((call) => (
        <section>
          <h3>{describeCall(call)}</h3>
          {call.plans?.map(describePlan).map(([reason, ...costs]) => (
            <p>
              {reason}
              <br />
              <small class="quiet">{costs.join(" ")}</small>
            </p>
          ))}
        </section>
      ))}
    </Dialog>
  );
}

/**
 * Fetches the progress of only the oldest running call, because a browser has few connections to
 * spare.
 */
async function fetchProgress(signal: AbortSignal): Promise<object> {
  const id = pendingLoads.value.flatMap(({ calls }) => calls).find((call) => call.runningId)?.runningId;
  return id ? (await request(`api/v1/query-progress?id=${id}`, { signal })).json() : {};
}
