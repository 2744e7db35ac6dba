import { codePrefixesOf, type OwnCode, parseFunctionName, type ProfileAnalysis } from "@hearth/analysis";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { Dialog } from "../controls/dialog.tsx";
import { FormError, useSaveState } from "../controls/form.tsx";
import { setOwnCode, saveOwnCodePrefixes } from "./own-code-prefixes.ts";

const MAX_LIBRARIES = 6;

const REASONS: Record<OwnCode["rule"], string> = {
  prefixes: "The prefixes below decide which code of this profile is yours.",
  files: "Hearth guessed your code from the paths of its files.",
  position: "Hearth guessed your code from its position in the stack traces.",
};

export interface OwnCodeDialogProps {
  readonly result: ProfileAnalysis;
  readonly onClose: () => void;
}

/** Lets the user correct which code counts as the application's own, as opposed to libraries. */
export function OwnCodeDialog({ result, onClose }: OwnCodeDialogProps): VNode {
  const { prefixes, inferredPrefixes, rule } = result.ownCode;
  const [text, setText] = useState(prefixes.join("\n"));
  const status = useSaveState(onClose);
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    const lines = text.split("\n").map((line) => line.trim());
    status.track(saveOwnCodePrefixes([...new Set(lines.filter(Boolean))]));
  };
  const list = (title: string, entries: readonly string[], isOwn: boolean): VNode | false =>
    entries.length > 0 && (
      <section aria-label={title}>
        <b>{title}</b>
        {entries.map((prefix) => (
          <p key={prefix} class="own-code-entry">
            <code>{prefix}</code>
            <button
              type="button"
              class="button"
              aria-label={`${ownCodeLabel(!isOwn)}: ${prefix}`}
              onClick={() => status.track(setOwnCode(prefix, !isOwn))}
            >
              {ownCodeLabel(!isOwn)}
            </button>
          </p>
        ))}
      </section>
    );
  return (
    <Dialog title="Which code is yours?" onClose={onClose}>
      <form class="own-code" aria-busy={status.isSaving} onSubmit={onSubmit}>
        <p>
          Your code has warm colors, and is charged for the libraries that it calls. {REASONS[rule]}{" "}
          Corrections apply to everyone in this tenant.
        </p>
        {list("Guessed to be yours", inferredPrefixes, true)}
        {list("Largest libraries", largestLibraries(result), false)}
        <label>
          Prefixes of packages or paths, one per line. <code>+</code> adds to the guess, <code>-</code> takes
          from it, and a prefix without a sign replaces it.
          <textarea
            class="mono"
            rows={3}
            value={text}
            placeholder={"+github.com/acme/\n-com.acme.generated."}
            spellcheck={false}
            autocapitalize="off"
            onInput={(event) => setText(event.currentTarget.value)}
          />
        </label>
        <FormError problem={status.problem} />
        <button class="button main">Save for everyone</button>
      </form>
    </Dialog>
  );
}

function ownCodeLabel(isOwn: boolean): string {
  return isOwn ? "This is my code" : "This is not my code";
}

function largestLibraries({ functions }: ProfileAnalysis): string[] {
  const libraries = functions.filter(({ owner }) => owner === "library").sort((a, b) => b.total - a.total);
  const prefixes = libraries.flatMap(({ name }) => codePrefixesOf(parseFunctionName(name)).slice(-1));
  return [...new Set(prefixes)].slice(0, MAX_LIBRARIES);
}
