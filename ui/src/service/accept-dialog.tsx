import type { Acceptance } from "@hearth/findings";
import { shortVersion } from "@hearth/reports/text/verdicts";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { analysisService } from "../api/analysis.ts";
import { invalidateQueries } from "../api/use-query.ts";
import { Dialog } from "../controls/dialog.tsx";
import { openDialog } from "../controls/open-dialog.ts";

export interface AcceptableRelease {
  readonly serviceName: string;
  readonly version: string;
  readonly acceptance: Acceptance | undefined;
}

/** Asks why a release's higher cost is acceptable, or for the confirmation to undo accepting it. */
export function openAcceptDialog(release: AcceptableRelease): void {
  openDialog((close) => <AcceptDialog {...release} onClose={close} />);
}

function AcceptDialog(props: AcceptableRelease & { readonly onClose: () => void }): VNode {
  const { serviceName, version, acceptance, onClose } = props;
  const [note, setNote] = useState("");
  const [status, setStatus] = useState<{ isSaving?: boolean; problem?: string }>({});
  const isUndo = acceptance !== undefined;
  const name = `${serviceName} ${shortVersion(version)}`.trim();
  const onSaved = (): void => {
    onClose();
    invalidateQueries();
  };
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    if (status.isSaving) return;
    setStatus({ isSaving: true });
    const saving = isUndo
      ? analysisService("undoAcceptance", { serviceName, version })
      : analysisService("acceptRelease", { serviceName, version, note });
    saving.then(onSaved, (error: Error) => setStatus({ problem: error.message }));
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
        {status.problem && (
          <p class="bad" role="alert">
            {status.problem}
          </p>
        )}
        <button class="button main">{isUndo ? "Undo" : "Accept"}</button>
      </form>
    </Dialog>
  );
}
