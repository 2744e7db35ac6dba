import { DAY_MS } from "@hearth/runtime/time-units";
import { selectorOf } from "@hearth/reports/text/filters";
import { formatDuration } from "@hearth/reports/text/times";
import type { VNode } from "preact";

import { linkTo } from "../address/router.ts";
import { querier } from "../api/client.ts";
import { useConfig } from "../api/config.ts";
import { useQuery } from "../api/use-query.ts";
import { EmptyState, Pane } from "../controls/pane.tsx";
import { RangeSuggestions } from "../controls/range-suggestions.tsx";
import { useNow } from "../time/use-time-range.ts";
import type { ServiceProps } from "./use-service.ts";

/** Says whether a service without profiles in the time range has sent any recently. */
export function SilentService({ service: { name } }: ServiceProps): VNode {
  const end = useNow();
  const lengthMs = Math.min(DAY_MS, useConfig().maxQueryLengthMs || DAY_MS);
  const request = { matchers: [selectorOf(name)], labelNames: ["service_name"], start: end - lengthMs, end };
  const recent = useQuery(["recent series", request], (signal) => querier("series", request, signal));
  return (
    <Pane class="fill" query={recent}>
      {({ labelsSet }) => (
        <EmptyState title={`No profiles from ${name} in this time range`}>
          <p>
            The service has sent {labelsSet ? "profiles" : "nothing"} in the last {formatDuration(lengthMs)}.{" "}
            <a class="link" href={linkTo("status")}>
              See what the server has received
            </a>
            .
          </p>
          {labelsSet ? (
            <RangeSuggestions />
          ) : (
            <a class="button" href={linkTo("services")}>
              Show all services
            </a>
          )}
        </EmptyState>
      )}
    </Pane>
  );
}
