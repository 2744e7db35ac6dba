import { escapeHtml } from "./escape-html.ts";

export interface PageContent {
  /** The title, as plain text. */
  readonly title: string;
  /** The body, as HTML. */
  readonly body: string;
  /** The component that the UI's script renders below the body. */
  readonly component?: "cluster" | "deletions";
  /** The relative link to the top level, for a page that is served further down. */
  readonly root?: string;
}

/** Renders a complete operator page. Its links are relative to the top level. */
export function renderPage({ body, component, ...page }: PageContent): string {
  const framed = `<div id="header"></div>
<main class="page">
<h1>${escapeHtml(page.title)}</h1>
<div class="document">
${body}
</div>
${component ? `<div id="${component}"></div>` : ""}
</main>`;
  return renderDocument({ ...page, body: framed });
}

/** Renders a page that has the UI's styles, but no header. */
export function renderDocument({ title, body, root }: Omit<PageContent, "component">): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
${root ? `<base href="${root}">\n` : ""}<title>${escapeHtml(title)} – Hearth</title>
<link rel="icon" href="ui/icon.svg">
<link rel="stylesheet" href="ui/operator.css">
<script type="module" src="ui/operator.js"></script>
</head>
<body>
${body}
</body>
</html>
`;
}

/** Renders a page that says why a request was rejected or failed. */
export function renderErrorPage({
  reason,
  back,
}: {
  readonly reason: string;
  readonly back: string;
}): string {
  const body = `<p class="bad">${escapeHtml(reason)}</p>
<p><a href="${escapeHtml(back)}">Back to the current state</a></p>`;
  return renderPage({ title: "The request failed", body });
}
