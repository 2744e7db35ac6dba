import { escapeHtml } from "../html/escape-html.ts";
import { renderPage } from "../html/page-frame.ts";

export type ReadOutcome =
  | {
      readonly type: "responded";
      readonly commitIndex: number;
      readonly term: number;
      readonly elapsedMs: number;
    }
  | { readonly type: "failed"; readonly reason: string; readonly elapsedMs: number };

/**
 * Renders `/metastore-client-test`, which tests whether this process can read from the metastore.
 */
export function renderClientTestPage(outcome: ReadOutcome | undefined): string {
  const body = `<p>Reads the commit index of the metastore, in the same way as queries do. The leader first has a majority of the nodes confirm that it still leads.</p>
<form method="post"><button>Read now</button></form>
${outcome ? result(outcome) : ""}
<p class="facts"><a href="metastore-nodes">Nodes</a></p>`;
  return renderPage({ title: "Metastore client test", body });
}

function result(outcome: ReadOutcome): string {
  const after = `${outcome.elapsedMs.toFixed(1)} ms`;
  if (outcome.type === "failed")
    return `<p class="bad">Failed after ${after}: ${escapeHtml(outcome.reason)}</p>`;
  const { commitIndex, term } = outcome;
  return `<p><span class="dot good">Responded after ${after}</span></p>
<dl><dt>commit index</dt><dd>${commitIndex}</dd><dt>term</dt><dd>${term}</dd></dl>`;
}
