import { DebugInfoState, type UnsymbolizedBinary } from "@hearth/proto/hearth/v1";
import type { BinariesAnswer } from "@hearth/query-frontend";
import { escapeHtml } from "../html/escape-html.ts";
import { timeText } from "../html/fact-text.ts";
import { renderPage } from "../html/page-frame.ts";

/** The time range that the page covers, in Unix milliseconds. */
export interface PageRange {
  readonly fromMs: number;
  readonly untilMs: number;
}

const STATES: Readonly<Record<DebugInfoState, string>> = {
  [DebugInfoState.UNSPECIFIED]: "unknown",
  [DebugInfoState.MISSING]: '<span class="state bad">not uploaded</span>',
  [DebugInfoState.UPLOADED]: '<span class="state good">uploaded</span>',
  [DebugInfoState.NO_BUILD_ID]: "needs a GNU build ID",
};

/** Renders a link from the home page to a service's page. */
export function serviceLink(name: string): string {
  return `<a href="service?${escapeHtml(new URLSearchParams({ name }).toString())}">${escapeHtml(name)}</a>`;
}

export function renderServicePage(name: string, range: PageRange, answer: BinariesAnswer): string {
  const { totalCount, warning } = answer;
  const body = `<p class="facts"><a href="./">All services</a> · Profiles from ${timeText(range.fromMs)} to ${timeText(range.untilMs)} UTC</p>
<h2>${totalCount || "No"} ${totalCount === 1 ? "binary" : "binaries"} without symbols</h2>
${warning === undefined ? "" : `<p class="bad">${escapeHtml(warning)}</p>`}
${totalCount === 0 ? "" : renderBinaries(answer)}`;
  return renderPage({ title: name, body });
}

function renderBinaries({ binaries, totalCount }: BinariesAnswer): string {
  const hidden = totalCount - binaries.length;
  return `<p>Flame graphs show addresses instead of function names for these binaries. Hearth does not resolve addresses yet, but it keeps them, along with the debug information that you upload.</p>
<table><thead><tr><th>Binary</th><th>Build ID</th><th>Debug information</th></tr></thead><tbody>${binaries.map(renderBinary).join("")}</tbody></table>
${hidden > 0 ? `<p class="facts">… and ${hidden} more.</p>` : ""}
<p>To upload the unstripped binary or its debug file:</p>
<pre>profilecli debuginfo upload --url SERVER FILE</pre>`;
}

function renderBinary({ fileName, buildId, debugInfo }: UnsymbolizedBinary): string {
  const id = buildId === "" ? "none" : `<code>${escapeHtml(buildId)}</code>`;
  return `<tr><th scope="row">${escapeHtml(fileName || "unknown")}</th><td>${id}</td><td>${STATES[debugInfo]}</td></tr>`;
}
