import { sidesOfRelease } from "@hearth/wording/events";
import { typeParam } from "@hearth/wording/profile-types";
import { formatTime } from "@hearth/wording/times";
import { shortVersion, toneOf, verdictLabel } from "@hearth/wording/verdicts";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { linkTo } from "../address/router.ts";
import { onDemand } from "../controls/on-demand.tsx";
import { useNow } from "../time/use-time-range.ts";
import type { ServiceProps } from "./use-service.ts";

const FOLDED_RELEASES = 4;

const VersionHint = onDemand(async () => (await import("./version-hint.tsx")).VersionHint);

/** Lists the releases with their verdicts, or says how to set a version label. */
export function ReleaseList({ service }: ServiceProps): VNode | null {
  const [isExpanded, setExpanded] = useState(false);
  const nowMs = useNow();
  const changes = service.changes.data;
  if (changes?.versionLabel === "")
    return <VersionHint language={service.rangeTotals.data?.language ?? ""} />;
  const releases = changes?.releases?.toReversed() ?? [];
  if (!changes || releases.length === 0) return null;
  const params = { service: service.name, type: typeParam(changes.type.id) };
  return (
    <section aria-label="Releases">
      <h2 class="label-head">Releases</h2>
      {releases.slice(0, isExpanded ? undefined : FOLDED_RELEASES).map((release) => (
        <a
          key={`${release.version} ${release.timeMs}`}
          class="release"
          href={linkTo("compare", { ...params, ...sidesOfRelease(release, service.range) })}
          title={release.finding?.summary.replaceAll("`", "")}
        >
          <span class="cut">
            {shortVersion(release.version)}{" "}
            <small class="quiet"> · {formatTime(release.timeMs, nowMs)}</small>
          </span>{" "}
          <small class={`link ${toneOf(release.finding)}`}>{verdictLabel(release.finding)}</small>
        </a>
      ))}
      {releases.length > FOLDED_RELEASES && (
        <button class="label-value quiet" aria-expanded={isExpanded} onClick={() => setExpanded(!isExpanded)}>
          {isExpanded ? "Show fewer" : `Show ${releases.length - FOLDED_RELEASES} more`}
        </button>
      )}
    </section>
  );
}
