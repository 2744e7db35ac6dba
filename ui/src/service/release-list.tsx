import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { linkTo } from "../address/router.ts";
import { sidesOfRelease } from "../changes/events.ts";
import { shortVersion, toneOf, verdictLabel } from "../changes/verdicts.ts";
import { typeParam } from "../format/profile-types.ts";
import { formatTime } from "../format/times.ts";
import { useNow } from "../time/use-time-range.ts";
import type { ServiceProps } from "./use-service.ts";

const FOLDED_RELEASES = 4;

/** How each SDK sets the label. */
const VERSION_SETTINGS = new Map([
  ["Go", 'Tags: map[string]string{"version": "1.0.0"}'],
  ["Java", "PYROSCOPE_LABELS=version=1.0.0"],
  ["Node.js", 'tags: { version: "1.0.0" }'],
  ["Python", 'tags={"version": "1.0.0"}'],
  ["Ruby", 'config.tags = { "version" => "1.0.0" }'],
  [".NET", "PYROSCOPE_LABELS=version:1.0.0"],
]);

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

function VersionHint({ language }: { readonly language: string }): VNode {
  const setting = VERSION_SETTINGS.get(language);
  return (
    <section class="version-hint">
      <h2 class="label-head">No version label</h2>
      <p class="label-note">
        With one, Hearth checks every release.{" "}
        {setting ? (
          `Add this to the settings of the ${language} SDK:`
        ) : (
          <>
            Add the label <code>version</code> in your agent. With OpenTelemetry, set:
          </>
        )}
      </p>
      <pre>{setting ?? "OTEL_RESOURCE_ATTRIBUTES=service.version=1.0.0"}</pre>
    </section>
  );
}
