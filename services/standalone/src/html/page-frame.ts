import { escapeHtml } from "./escape-html.ts";
import { BASE_STYLE } from "./base-style.ts";

/**
 * Extra styles for the operator pages. They cover forms, and make wide tables scroll horizontally
 * on narrow screens.
 */
const OPERATOR_STYLE = `
.wide { overflow-x: auto; }
.wide thead { display: table-header-group; }
.wide th, .wide td { display: table-cell; width: auto; padding: .5rem 1.25rem .5rem 0; border-top: 1px solid var(--line); overflow-wrap: normal; }
.wide thead th { border-top: 0; white-space: nowrap; }
.number { font-variant-numeric: tabular-nums; white-space: nowrap; }
form { display: flex; flex-wrap: wrap; gap: .5rem; align-items: center; }
button, input { font: inherit; font-size: .875rem; padding: .25rem .7rem; border: 1px solid var(--line); border-radius: .3rem; background: var(--fill); color: var(--ink); }
button { cursor: pointer; } button:hover { border-color: var(--accent); color: var(--accent); }
input { flex: 0 1 20rem; background: var(--paper); }
summary { cursor: pointer; color: var(--quiet); font-size: .875rem; }
dl { display: grid; grid-template-columns: minmax(9rem, max-content) 1fr; gap: .1rem 1.25rem; margin: .4rem 0; font-size: .875rem; }
dt { color: var(--quiet); } dd { margin: 0; }
`;

/**
 * The Content Security Policy for the operator pages. It blocks scripts, external resources and
 * framing, and only allows forms to be submitted to this server.
 */
export const PAGE_POLICY =
  "default-src 'none'; style-src 'unsafe-inline'; img-src data:; form-action 'self'; frame-ancestors 'none'";

/** Renders a complete operator page. `title` is plain text, `body` is HTML. */
export function renderPage({ title, body }: { readonly title: string; readonly body: string }): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<link rel="icon" href="data:,">
<title>${escapeHtml(title)} · Hearth</title>
<style>${BASE_STYLE}${OPERATOR_STYLE}</style>
</head>
<body>
<header><h1>${escapeHtml(title)}</h1></header>
<main>
${body}
</main>
</body>
</html>
`;
}

/** Renders a page that says why a change was refused or failed. */
export function renderErrorPage({
  reason,
  back,
}: {
  readonly reason: string;
  readonly back: string;
}): string {
  const body = `<p class="bad">${escapeHtml(reason)}</p>
<p><a href="${escapeHtml(back)}">Back to the current state</a></p>`;
  return renderPage({ title: "The change failed", body });
}
