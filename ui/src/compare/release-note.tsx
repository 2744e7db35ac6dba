import type { VNode } from "preact";

import { linkWith } from "../address/router.ts";
import type { Query } from "../api/use-query.ts";
import { describeEvent, shortVersion } from "../changes/events.ts";
import type { Changes } from "../changes/use-changes.ts";
import { formatTime } from "../format/times.ts";
import { addFilter, equals, formatFilters, hasFilter } from "../selection/filters.ts";
import { useNow } from "../time/use-time-range.ts";
import type { Sides } from "./use-sides.ts";

/** Explains why the verdict on a release differs from the percentage that other screens show. */
export function ReleaseNote({
  sides,
  changes: { data, isLoading },
}: {
  readonly sides: Sides;
  readonly changes: Query<Changes>;
}): VNode {
  return (
    <div aria-busy={isLoading}>
      {data && <WholeService sides={sides} changes={data} />}
      {data && <MixedReleases sides={sides} changes={data} />}
    </div>
  );
}

interface NoteProps {
  readonly sides: Sides;
  readonly changes: Changes;
}

/**
 * When two releases are compared, repeats the release's headline from the Services and Service
 * views, such as "+46% CPU in total since 2.14.0 arrived". The user may have followed it here.
 */
function WholeService({ sides: { a, b }, changes }: NoteProps): VNode | null {
  const nowMs = useNow();
  const event = changes.events?.find(
    ({ release }) =>
      release &&
      hasFilter(a.filters, equals(release.label, release.previousVersion)) &&
      hasFilter(b.filters, equals(release.label, release.version)),
  );
  if (!event) return null;
  return (
    <p class="caveat">
      Whole service: <b>{describeEvent(event, changes.type, nowMs).headline}</b>. That figure also depends on
      the load, and on how many instances run the release.
    </p>
  );
}

/** A side in which a release arrives shows only part of that release's effect. */
function MixedReleases({ sides: { a, b }, changes }: NoteProps): VNode | null {
  const nowMs = useNow();
  for (const { name, filters, selection } of [b, a]) {
    const release = changes.releases?.findLast(
      ({ label, timeMs }) =>
        timeMs > selection.fromMs && timeMs < selection.toMs && !filters.some((each) => each.name === label),
    );
    if (!release) continue;
    const { label, previousVersion, version, timeMs } = release;
    const [older, newer] = [previousVersion, version].map((value) =>
      formatFilters(addFilter(filters, equals(label, value))),
    );
    return (
      <p class="caveat">
        {name} mixes two releases, because {shortVersion(version)} arrived at {formatTime(timeMs, nowMs)}. For
        the full effect,{" "}
        <a class="link" href={linkWith({ a: older, b: newer, afrom: "", ato: "", bfrom: "", bto: "" })}>
          compare {shortVersion(previousVersion)} with {shortVersion(version)}
        </a>
        .
      </p>
    );
  }
  return null;
}
