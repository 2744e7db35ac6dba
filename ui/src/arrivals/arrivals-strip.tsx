import { arrivalsProblem, isRejected } from "@hearth/reports/text/arrivals";
import { plural } from "@hearth/reports/text/numbers";
import { formatClock } from "@hearth/reports/text/times";
import type { VNode } from "preact";

import { linkTo } from "../address/router.ts";
import { useArrivals } from "./use-arrivals.ts";
import "./arrivals.css";

const MAX_SERVICES = 7;

/** Summarizes the latest arrivals: records of whether pushed profiles were accepted. */
export function ArrivalsStrip(): VNode {
  const { arrivals: data, problem } = useArrivals();
  const rate = Number(data?.profilesPerMinute ?? 0);
  const warning = data && arrivalsProblem(data);
  const byService = Map.groupBy(data?.arrivals ?? [], ({ serviceName }) => serviceName);
  return (
    <a class="arrivals" href={linkTo("status")} data-volatile>
      {warning ? <span class="bad link">{warning}</span> : rate > 0 && <i class="pulse" />}
      <b class={warning && "hide-phone"}>Just arrived</b>
      {problem ?? (data && `${plural(rate, "profile")} in the last minute`)}
      {[...byService.values()]
        .slice(0, MAX_SERVICES)
        .map((own) => own.find(isRejected) ?? own[0]!)
        .map((arrival) => (
          <span key={arrival.id} class="hide-phone">
            {formatClock(Number(arrival.timeMs), true)} <b>{arrival.serviceName}</b>
            {isRejected(arrival) && <span class="bad"> rejected</span>}
          </span>
        ))}
    </a>
  );
}
