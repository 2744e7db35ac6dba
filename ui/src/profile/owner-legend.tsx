import type { OwnCode, Owner, ProfileAnalysis } from "@hearth/analysis";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { Dialog } from "../controls/dialog.tsx";
import { ROOT, truncatedWeight } from "../flame/frame-tree.ts";
import { OWNER_NAMES, OwnerSwatch } from "../flame/owner-swatch.tsx";
import { formatShare } from "../format/numbers.ts";
import { saveOwnCodePrefixes } from "./own-code-prefixes.ts";
import type { Analysis } from "./use-analysis.ts";

/** Explains the graph's colors, with each owner's share of the self values. */
export function OwnerLegend({ result, tree }: Analysis<ProfileAnalysis>): VNode {
  const [isEditing, setEditing] = useState(false);
  const owners = (Object.keys(OWNER_NAMES) as Owner[]).filter(
    (owner) => owner === "own" || result.selfByOwner[owner] > 0,
  );
  const truncated = truncatedWeight(tree, ROOT);
  return (
    <div class="owners grow">
      <button title="Choose which code is yours" aria-haspopup="dialog" onClick={() => setEditing(true)}>
        <span
          class="quiet hide-medium"
          title="Self is what a function uses itself, without the functions that it calls"
        >
          Self
        </span>
        {owners.map((owner) => (
          <span key={owner}>
            <OwnerSwatch owner={owner} />
            <span class="hide-medium">{OWNER_NAMES[owner].long}</span>
            <span class="owner-short">{OWNER_NAMES[owner].short}</span>{" "}
            <b>{formatShare(result.selfByOwner[owner] / result.total)}</b>
          </span>
        ))}
        {truncated > 0 && (
          <span title="Small frames are left out of the graph until you zoom in. All numbers include them.">
            <i class="swatch hatched" />
            Left out <b>{formatShare(truncated / result.total)}</b>
          </span>
        )}
      </button>
      {isEditing && <OwnCodeDialog {...result.ownCode} onClose={() => setEditing(false)} />}
    </div>
  );
}

function OwnCodeDialog({ prefixes, inferredPrefixes, onClose }: OwnCode & { onClose: () => void }): VNode {
  const [text, setText] = useState(prefixes.join("\n"));
  const [status, setStatus] = useState<{ isSaving?: boolean; problem?: string }>({});
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    setStatus({ isSaving: true });
    const lines = new Set(
      text
        .split("\n")
        .map((line) => line.trim())
        .filter(Boolean),
    );
    saveOwnCodePrefixes([...lines]).then(onClose, (error: Error) => setStatus({ problem: error.message }));
  };
  return (
    <Dialog title="Which code is yours?" onClose={onClose}>
      <form class="own-code" aria-busy={status.isSaving} onSubmit={onSubmit}>
        <p>
          Your code has warm colors, and is charged for the libraries that it calls. Where no prefix matches,
          Hearth infers your code from the stack traces.
        </p>
        {inferredPrefixes.length > 0 && (
          <p>
            Inferred for this profile: <code>{inferredPrefixes.join(", ")}</code>
          </p>
        )}
        <label>
          Prefixes of your packages or paths, one per line
          <textarea
            class="mono"
            rows={5}
            value={text}
            placeholder={"github.com/acme/\ncom.acme."}
            spellcheck={false}
            autocapitalize="off"
            onInput={(event) => setText(event.currentTarget.value)}
          />
        </label>
        {status.problem && (
          <p class="bad" role="alert">
            {status.problem}
          </p>
        )}
        <button class="button main">Save for everyone</button>
      </form>
    </Dialog>
  );
}
