import type { Acceptance, RecentRelease } from "@hearth/findings";
import { isRegression } from "@hearth/findings/verdicts";
import { sidesOfRelease } from "@hearth/reports/text/events";
import { typeParam } from "@hearth/reports/text/profile-types";
import { formatTime } from "@hearth/reports/text/times";
import { describeAcceptance, shortVersion, toneOf, verdictLabel } from "@hearth/reports/text/verdicts";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { linkTo } from "../address/router.ts";
import { analysisService } from "../api/client.ts";
import { may } from "../api/config.ts";
import { invalidateQueries } from "../api/use-query.ts";
import { Dialog } from "../controls/dialog.tsx";
import { FormError, openDialog, useSaveState } from "../controls/form.tsx";
import { useNow } from "../time/use-time-range.ts";
import type { ServiceProps } from "./use-service.ts";

const FOLDED_RELEASES = 4;

export interface AcceptableRelease {
  readonly serviceName: string;
  readonly version: string;
  readonly acceptance: Acceptance | undefined;
}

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

/** Says who accepted a release's higher cost and why. Editors can accept it here, or undo that. */
export function AcceptanceNote(props: AcceptableRelease): VNode | null {
  const { acceptance } = props;
  if (!acceptance && !may("edit")) return null;
  const open = (): void => openDialog((close) => <AcceptDialog {...props} onClose={close} />);
  return (
    <span class="acceptance" data-accepted={acceptance !== undefined}>
      {describeAcceptance(props)}{" "}
      {may("edit") && (
        <button class="link" onClick={open}>
          {acceptance ? "Undo…" : "Accept…"}
        </button>
      )}
    </span>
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

/** Asks why a release's higher cost is acceptable, or for the confirmation to undo accepting it. */
function AcceptDialog(props: AcceptableRelease & { readonly onClose: () => void }): VNode {
  const { serviceName, version, acceptance, onClose } = props;
  const [note, setNote] = useState("");
  const isUndo = acceptance !== undefined;
  const name = `${serviceName} ${shortVersion(version)}`.trim();
  const status = useSaveState(() => {
    onClose();
    invalidateQueries();
  });
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    if (status.isSaving) return;
    const saving = isUndo
      ? analysisService("undoAcceptance", { serviceName, version })
      : analysisService("acceptRelease", { serviceName, version, note });
    status.track(saving);
  };
  return (
    <Dialog title={isUndo ? `Undo the acceptance of ${name}` : `Accept what ${name} costs`} onClose={onClose}>
      <form aria-busy={status.isSaving} onSubmit={onSubmit}>
        {isUndo ? (
          <p>Its findings will count again, and may send alerts. The note will be removed.</p>
        ) : (
          <>
            <p>
              This resolves its alerts. When Hearth looks for cost that builds up over several releases, it
              will start from this one. Everyone will see your note.
            </p>
            <label class="field">
              Why
              <input
                required
                maxLength={500}
                value={note}
                onInput={(event) => setNote(event.currentTarget.value)}
              />
            </label>
          </>
        )}
        <FormError problem={status.problem} />
        <button class="button main">{isUndo ? "Undo" : "Accept"}</button>
      </form>
    </Dialog>
  );
}
