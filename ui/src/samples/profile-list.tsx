import { addFilter, equals, formatFilters, parseFilters } from "@hearth/reports/text/filters";
import { plural } from "@hearth/reports/text/numbers";
import { profileType } from "@hearth/reports/text/profile-types";
import { formatTime } from "@hearth/reports/text/times";
import type { VNode } from "preact";

import { setParams, useAddress } from "../address/router.ts";
import { analysisService } from "../api/client.ts";
import { useQuery } from "../api/use-query.ts";
import { MenuItem } from "../controls/menu.tsx";
import { Pane } from "../controls/pane.tsx";
import { findId, PROFILE_ID, withoutIds } from "../selection/sample-ids.ts";
import { analysisFields, type Selection } from "../selection/selection.ts";
import { useNow } from "../time/use-time-range.ts";
import { distinguishingLabel } from "./listed-profiles.ts";

/** The menu items that open the single profiles of a selection, the largest first. */
export function ProfileList({ selection }: { readonly selection: Selection }): VNode {
  const { filters } = parseFilters(useAddress().get("q"));
  const nowMs = useNow();
  const request = analysisFields(withoutIds(selection, [PROFILE_ID]));
  const query = useQuery(["profiles", request], (signal) => analysisService("listProfiles", request, signal));
  const current = findId(filters, [PROFILE_ID])?.value;
  const open = (id: string): void =>
    setParams({ q: formatFilters(addFilter(filters, equals(PROFILE_ID, id))), focus: "" });
  return (
    <Pane query={query}>
      {({ profiles = [], profileCount = 0 }) => {
        const label = distinguishingLabel(profiles);
        return (
          <>
            <p class="menu-note quiet">
              {profileCount > profiles.length ? `The largest ${profiles.length} of ` : ""}
              {plural(profileCount, "profile")}
              {profileCount === profiles.length && profileCount > 1 && ", the largest first"}
            </p>
            {profiles.map(({ profileId = "", timeMs = 0, value = 0, labels, summedCount = 1 }) => (
              <MenuItem
                key={profileId}
                isCurrent={profileId === current}
                hint={profileType(selection.typeId).formatTotal(value)}
                onSelect={() => open(profileId)}
              >
                {formatTime(timeMs, nowMs, true)}
                {labels?.[label] && ` · ${labels[label]}`}
                {summedCount > 1 && ` (sum of ${summedCount})`}
              </MenuItem>
            ))}
          </>
        );
      }}
    </Pane>
  );
}
