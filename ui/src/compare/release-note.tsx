import type { VNode } from "preact";

import type { Query } from "../api/use-query.ts";
import { describeEvent } from "../changes/events.ts";
import type { Changes } from "../changes/use-changes.ts";
import { equals, hasFilter } from "../selection/filters.ts";
import { useNow } from "../time/use-time-range.ts";
import type { Sides } from "./use-sides.ts";

/**
 * When two releases are compared, repeats the release's headline from the Services and Service
 * views, such as "+46% CPU in total since 2.14.0 arrived". The user may have followed that headline
 * here, so the note explains why the verdict shows a different percentage.
 */
export function ReleaseNote({
  sides: { a, b },
  changes: { data, isLoading },
}: {
  readonly sides: Sides;
  readonly changes: Query<Changes>;
}): VNode {
  const nowMs = useNow();
  const event = data?.events?.find(
    ({ release }) =>
      release &&
      hasFilter(a.filters, equals(release.label, release.previousVersion)) &&
      hasFilter(b.filters, equals(release.label, release.version)),
  );
  return (
    <div aria-busy={isLoading}>
      {data && event && (
        <p class="caveat">
          Whole service: <b>{describeEvent(event, data.type, nowMs).headline}</b>. That figure also depends on
          the load, and on how many instances run the release.
        </p>
      )}
    </div>
  );
}
