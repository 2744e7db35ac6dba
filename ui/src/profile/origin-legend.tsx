import type { Origin, ProfileAnalysis } from "@hearth/analysis";
import { summarizePrefixes } from "@hearth/reports/text/names";
import { formatShare } from "@hearth/reports/text/numbers";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { may } from "../api/config.ts";
import { onDemand } from "../controls/on-demand.tsx";
import { ROOT, truncatedWeight } from "../flame/frame-tree.ts";
import { ORIGIN_NAMES, OriginSwatch } from "../flame/origin-swatch.tsx";
import type { Analysis } from "./use-analysis.ts";

const OwnCodeDialog = onDemand(async () => (await import("../own-code/own-code-dialog.tsx")).OwnCodeDialog);

/** Shows the color and share of the self values for own code, libraries and the other origins. */
export function OriginLegend({ result, tree }: Analysis<ProfileAnalysis>): VNode {
  const [isEditing, setEditing] = useState(false);
  const origins = (Object.keys(ORIGIN_NAMES) as Origin[]).filter(
    (origin) => origin === "own" || result.selfByOwner[origin] > 0,
  );
  const guess = summarizePrefixes(result.ownCode.inferredPrefixes);
  const truncated = truncatedWeight(tree, ROOT);
  return (
    <div class="owners grow">
      <button
        title={may("edit") ? "Choose which code is yours" : undefined}
        disabled={!may("edit")}
        aria-haspopup="dialog"
        onPointerEnter={OwnCodeDialog.preload}
        onClick={() => setEditing(true)}
      >
        <span
          class="quiet hide-medium"
          title="Self is what a function uses itself, without the functions that it calls"
        >
          Self
        </span>
        {origins.map((origin) => (
          <span key={origin}>
            <OriginSwatch origin={origin} />
            <span class="hide-medium">{ORIGIN_NAMES[origin].long}</span>
            <span class="owner-short">{ORIGIN_NAMES[origin].short}</span>{" "}
            <b>{formatShare(result.selfByOwner[origin] / result.total)}</b>
            {origin === "own" && guess !== "" && <span class="own-guess quiet cut hide-medium">{guess}</span>}
          </span>
        ))}
        {truncated > 0 && (
          <span title="Small frames are left out of the graph until you zoom in. All numbers include them.">
            <i class="swatch hatched" />
            Left out <b>{formatShare(truncated / result.total)}</b>
          </span>
        )}
      </button>
      {isEditing && <OwnCodeDialog result={result} onClose={() => setEditing(false)} />}
    </div>
  );
}
