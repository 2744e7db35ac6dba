import { describeAcceptance } from "@hearth/reports/text/verdicts";
import type { VNode } from "preact";

import { may } from "../api/config.ts";
import { withReloadHint } from "../controls/on-demand.tsx";
import { showToast } from "../controls/toast.tsx";
import type { AcceptableRelease } from "./accept-dialog.tsx";

/** Says who accepted a release's higher cost and why. Editors can accept it here, or undo that. */
export function AcceptanceNote(props: AcceptableRelease): VNode | null {
  const { acceptance } = props;
  if (!acceptance && !may("edit")) return null;
  const open = (): void =>
    void withReloadHint(import("./accept-dialog.tsx")).then(
      ({ openAcceptDialog }) => openAcceptDialog(props),
      (error: Error) => showToast(error.message),
    );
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
