import { kindOfLevel } from "@hearth/block";
import { servicesByTenant } from "@hearth/block/services-by-tenant";
import { commandLine } from "@hearth/config";
import { blockObjectKey } from "@hearth/object-store";
import type { BlockMeta } from "@hearth/proto/hearth/block/v1";

import { giveUpForm } from "./give-up-form.ts";
import { escapeHtml } from "../html/escape-html.ts";
import { bytesText, timeText } from "../html/fact-text.ts";
import { renderPage } from "../html/page-frame.ts";

/** A block that a query could not read completely. */
export interface CorruptBlock {
  readonly meta: BlockMeta;
  /** True if the object does not exist, false if its content is corrupt. */
  readonly isMissing: boolean;
  readonly reason: string;
  /** The times of the first and the most recent failure to read the block, in Unix milliseconds. */
  readonly firstMetMs: number;
  readonly lastMetMs: number;
}

/** The details of a corrupt block, as shown on the page and in the JSON response. */
export interface CorruptBlockReport {
  readonly block: string;
  /** The key of the block's object in the bucket. */
  readonly object: string;
  readonly problem: "missing" | "corrupt";
  readonly reason: string;
  readonly sizeBytes: number;
  readonly holds: readonly { readonly tenant: string; readonly services: readonly string[] }[];
  /** The time range covered by the block's profiles, in Unix milliseconds. */
  readonly fromMs: number;
  readonly untilMs: number;
  /** The times of the first and the most recent failure to read the block, in Unix milliseconds. */
  readonly firstMetMs: number;
  readonly lastMetMs: number;
}

export function corruptBlockReport({
  meta,
  isMissing,
  reason,
  firstMetMs,
  lastMetMs,
}: CorruptBlock): CorruptBlockReport {
  const { id, shard, level, stringTable, tenant } = meta;
  return {
    block: id,
    object: blockObjectKey({ id, shard, kind: kindOfLevel(level), tenant: stringTable[tenant] ?? "" }),
    problem: isMissing ? "missing" : "corrupt",
    reason,
    sizeBytes: Number(meta.sizeBytes),
    holds: servicesByTenant(meta),
    fromMs: Number(meta.minTimeMs),
    untilMs: Number(meta.maxTimeMs),
    firstMetMs,
    lastMetMs,
  };
}

/**
 * Renders the `/corrupt-blocks` page. It lists the blocks that queries could not read, shows which
 * tenants and services are affected, and explains how to recover.
 */
export function renderCorruptBlocks(
  reports: readonly CorruptBlockReport[],
  { hasForms }: { readonly hasForms: boolean },
): string {
  const body = `<section><h2>Blocks that queries could not read</h2>
${reports.length === 0 ? '<p class="facts">Queries found no corrupt blocks in the last hour.</p>' : table(reports, hasForms)}</section>
<section><h2>How to recover</h2>
<p>Queries leave out what they cannot read and say so in the response header <code>X-Hearth-Warning</code>.</p>
<ul>
<li><strong>If the bucket was restored from a copy,</strong> give nothing up here. Run <code>${escapeHtml(commandLine("rebuild-index", "-after-restore"))}</code> beside a metastore node.</li>
<li><strong>If the block was merged a few minutes ago,</strong> wait. Its sources still exist, and take its place when they are due for removal, after 15 minutes by default.</li>
<li><strong>Restore the object</strong> from a copy of the bucket, or from an older version of it, under the same key. Queries use it again within 15 seconds. If the block is quarantined, release it on the <a href="compaction">compaction page</a>.</li>
<li><strong>Give it up</strong> if there is no copy. This removes the block from the index and deletes its object, including datasets that are still readable. Its profiles are lost, unless its sources still exist, and the warning ends.</li>
</ul></section>`;
  return renderPage({ title: "Corrupt blocks", body });
}

/** Formats a list of tenants and their services, for example `acme: cart, shop; zoo: shop`. */
export function ownersText(owners: CorruptBlockReport["holds"]): string {
  return owners.map(({ tenant, services }) => `${tenant}: ${services.join(", ")}`).join("; ");
}

const HEADINGS = ["Block", "Problem", "Services", "From", "Until", "Bytes", "Last seen", "Actions"];

function table(reports: readonly CorruptBlockReport[], hasForms: boolean): string {
  const head = HEADINGS.map((title) => `<th scope="col">${title}</th>`).join("");
  return `<div class="wide" tabindex="0"><table><thead><tr>${head}</tr></thead>
<tbody>
${reports.map((report) => row(report, hasForms)).join("\n")}
</tbody></table></div>`;
}

function row(
  { block, object, problem, reason, holds, ...facts }: CorruptBlockReport,
  hasForms: boolean,
): string {
  const numbers = [
    timeText(facts.fromMs),
    timeText(facts.untilMs),
    bytesText(facts.sizeBytes),
    timeText(facts.lastMetMs),
  ];
  return `<tr><th scope="row">${escapeHtml(block)}<br><code>${escapeHtml(object)}</code></th><td>${problem}: ${escapeHtml(reason)}</td><td>${escapeHtml(ownersText(holds))}</td>${numbers.map((text) => `<td class="number">${text}</td>`).join("")}<td>${hasForms ? giveUpForm(block) : ""}</td></tr>`;
}
