import { describeAcceptance } from "@hearth/reports/text/verdicts";
import type { VNode } from "preact";

import { may } from "../api/config.ts";
import { openDialog } from "../controls/form.tsx";
import type { AcceptableRelease } from "./accept-dialog.tsx";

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
