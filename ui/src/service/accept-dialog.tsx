import type { Acceptance } from "@hearth/findings";
import { shortVersion } from "@hearth/reports/text/verdicts";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { analysisService } from "../api/client.ts";
import { invalidateQueries } from "../api/use-query.ts";
import { Dialog } from "../controls/dialog.tsx";
import { FormError, useSaveState } from "../controls/form.tsx";

export interface AcceptableRelease {
  readonly serviceName: string;
  readonly version: string;
  readonly acceptance: Acceptance | undefined;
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
