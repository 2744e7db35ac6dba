import type { RecentRelease } from "@hearth/findings";
import { isRegression } from "@hearth/findings/verdicts";
import { sidesOfRelease } from "@hearth/reports/text/events";
import { typeParam } from "@hearth/reports/text/profile-types";
import { formatTime } from "@hearth/reports/text/times";
import { shortVersion, toneOf, verdictLabel } from "@hearth/reports/text/verdicts";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { linkTo } from "../address/router.ts";
import { useNow } from "../time/use-time-range.ts";
import { AcceptanceNote } from "./acceptance-note.tsx";
import type { ServiceProps } from "./use-service.ts";

const FOLDED_RELEASES = 4;

/** Lists the recent releases with their verdicts. */
export function ReleaseList({ service }: ServiceProps): VNode | null {
  const [isExpanded, setExpanded] = useState(false);
  const changes = service.changes.data;
  const releases = changes?.recentReleases ?? [];
  if (releases.length === 0) return null;
  return (
    <section aria-label="Releases">
      <h2 class="label-head">Releases</h2>
      {releases.slice(0, isExpanded ? undefined : FOLDED_RELEASES).map((each) => (
        <ReleaseRow key={`${each.release.version} ${each.release.timeMs}`} service={service} {...each} />
      ))}
      {releases.length > FOLDED_RELEASES && (
        <button class="label-value quiet" aria-expanded={isExpanded} onClick={() => setExpanded(!isExpanded)}>
          {isExpanded ? "Show fewer" : `Show ${releases.length - FOLDED_RELEASES} more`}
        </button>
      )}
    </section>
  );
}

function ReleaseRow({ service, release, profileTypeId, acceptance }: ServiceProps & RecentRelease): VNode {
  const { version, timeMs, finding } = release;
  const params = { service: service.name, type: typeParam(profileTypeId) };
  return (
    <>
      <a
        class="release"
        href={linkTo("compare", { ...params, ...sidesOfRelease(release, service.range) })}
        title={finding?.summary.replaceAll("`", "")}
      >
        <span class="cut">
          {shortVersion(version)} <small class="quiet"> · {formatTime(timeMs, useNow())}</small>
        </span>{" "}
        <small class={`link ${toneOf(finding)}`}>{verdictLabel(finding)}</small>
      </a>
      {(acceptance || isRegression(finding)) && (
        <AcceptanceNote serviceName={service.name} version={version} acceptance={acceptance} />
      )}
    </>
  );
}
