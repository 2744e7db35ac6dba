import { recentRejections } from "@hearth/reports/text/arrivals";
import { plural } from "@hearth/reports/text/numbers";
import type { VNode } from "preact";

import { linkTo } from "../address/router.ts";
import { useQuery } from "../api/use-query.ts";
import { arrivalsClient } from "../arrivals/follow-arrivals.ts";

/** Links to the Server view if the service's data is incomplete because pushes were rejected. */
export function RejectedProfiles({ serviceName }: { readonly serviceName: string }): VNode | null {
  const { data } = useQuery(["rejections", serviceName], (signal) =>
    arrivalsClient("listArrivals", { serviceName, outcome: "ARRIVAL_OUTCOME_REJECTED" }, signal),
  );
  const count = recentRejections(data ?? {}).reduce((sum, each) => sum + Number(each.profileCount), 0);
  return count === 0 ? null : (
    <a class="bad link" href={linkTo("status")}>
      {plural(count, "profile")} rejected
    </a>
  );
}
