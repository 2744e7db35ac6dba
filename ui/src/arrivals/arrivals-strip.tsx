import { arrivalsProblem } from "@hearth/reports/text/arrivals";
import type { VNode } from "preact";

import { linkTo } from "../address/router.ts";
import { useArrivals } from "./use-arrivals.ts";
import "./arrivals.css";

/** Links to the Server view if pushed profiles need attention, or if none has arrived yet. */
export function ArrivalsStrip(): VNode | null {
  const { arrivals, problem } = useArrivals();
  const warning = problem ?? (arrivals && arrivalsProblem(arrivals));
  if (!warning && (!arrivals || arrivals.arrivals?.length)) return null;
  return (
    <a class="arrivals" href={linkTo("status")}>
      <span class={warning ? "bad link" : "link"}>{warning ?? "No new profiles have arrived yet"}</span>
    </a>
  );
}
