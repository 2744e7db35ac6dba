import type { View } from "@hearth/reports/text/address";

import type { OperatorPage } from "../operator/page-data.ts";
import { ASSET_PATH, type Manifest } from "./bundle.ts";

/** Forbids inline scripts and styles, `eval`, framing, and all requests to other origins. */
export const CONTENT_SECURITY_POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "font-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'self'",
  "form-action 'self'",
  "frame-ancestors 'none'",
].join("; ");

/**
 * Renders the HTML page that all views share.
 *
 * @param view - the view whose scripts the browser should load along with the main script.
 * @param baseHref - the URL of the UI's root. It must end with a slash.
 * @param config - a `UiConfig` as JSON. It lets the UI load its data one round trip earlier.
 *   If it is empty, the UI requests the configuration instead.
 * @param session - a `UiSession` in the same form, or "" without authentication.
 * @param file - a profile that is served as `content` beside the page.
 */
export function renderUiPage(
  { script, viewScripts, style, font, icon }: Manifest,
  {
    view,
    baseHref,
    config,
    session,
    file,
  }: {
    view: View | undefined;
    baseHref: string;
    config: string;
    session: string;
    file?: { name: string; format: string };
  },
): string {
  const preloads = (view ? viewScripts[view] : []).map(
    (name) => `<link rel="modulepreload" href="${ASSET_PATH}/${name}">\n`,
  );
  const served = file ? ` data-file="${escapeHtml(file.name)}" data-format="${escapeHtml(file.format)}"` : "";
  return `${documentStart(baseHref)}
<link rel="icon" href="${ASSET_PATH}/${icon}">
<link rel="preload" href="${ASSET_PATH}/${font}" as="font" type="font/woff2" crossorigin>
${config === "" && session === "" ? '<link rel="preload" href="ui/config" as="fetch" crossorigin>\n' : ""}<link rel="stylesheet" href="${ASSET_PATH}/${style}">
<script type="module" src="${ASSET_PATH}/${script}"></script>
${preloads.join("")}</head>
<body data-config="${escapeHtml(config)}"${session && ` data-session="${escapeHtml(session)}"`}${served}><noscript>Hearth needs JavaScript to show profiles.</noscript></body>
</html>
`;
}

/**
 * Renders the HTML page that the operator pages and the sign-in form share.
 *
 * @param baseHref - the relative URL of the UI's root, ending with a slash.
 */
export function renderOperatorPage(page: OperatorPage, baseHref: string): string {
  return `${documentStart(baseHref)}
<link rel="icon" href="ui/icon.svg">
<link rel="stylesheet" href="ui/operator.css">
<script type="module" src="ui/operator.js"></script>
</head>
<body data-page="${escapeHtml(JSON.stringify(page))}"><noscript>This page needs JavaScript.</noscript></body>
</html>
`;
}

function documentStart(baseHref: string): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<base href="${escapeHtml(baseHref)}">
<title>Hearth</title>`;
}

function escapeHtml(text: string): string {
  return text.replaceAll(/[&<>"']/gu, (character) => `&#${character.charCodeAt(0)};`);
}
