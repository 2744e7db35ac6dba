/** The pages `/compaction` and `/corrupt-blocks`. */
import { formatZone } from "@hearth/reports/text/times";
import type { VNode } from "preact";

import { may } from "../api/config.ts";
import { tenantsWith } from "../api/session.ts";
import { nowMs } from "../browser/clock.ts";
import { Pane } from "../controls/pane.tsx";
import { Section } from "../server/section.tsx";
import { BLOCK_COLUMNS, type Column, timeText } from "./columns.ts";
import * as compaction from "./compaction-report.ts";
import type { CorruptBlockReport } from "./page-data.ts";
import { Action, postForm, Summary, Table, usePageJson } from "./widgets.tsx";

/** The report costs the metastore's leader more than the other pages do. */
const COMPACTION_REFRESH_MS = 30_000;

export function Compaction(): VNode {
  const query = usePageJson<compaction.Report>("compaction?blocks", COMPACTION_REFRESH_MS);
  return <Pane query={query}>{(report) => <CompactionReport {...report} />}</Pane>;
}

function CompactionReport(report: compaction.Report): VNode {
  const { levels, jobs, jobCount, quarantined, quarantinedCount = 0, tenants, tenantCount } = report;
  return (
    <>
      <Summary facts={compaction.factsOf(report)} warnings={compaction.warningsOf(report)} />
      <Section title="Levels">
        <Table columns={compaction.levelColumns(report)} rows={levels} otherwise="There are no blocks." />
      </Section>
      <Section title="Jobs">
        <Table
          columns={compaction.jobColumns(report)}
          rows={jobs}
          total={jobCount}
          otherwise="No jobs are running or waiting for a worker."
        />
      </Section>
      <Section title="Quarantined blocks">
        <p class="intro">
          The objects of these blocks are missing or corrupt. Queries return what is still readable and warn
          about the rest; compaction skips these blocks. Restore the object, then release the block. Discard
          it only if there is no copy.
        </p>
        <Table
          columns={compaction.quarantineColumns(report)}
          rows={quarantined}
          total={quarantinedCount}
          otherwise="No blocks are quarantined."
          actions={({ block: { block = "" } = {} }) => [release(block, "Release"), discard(block)]}
        />
        {quarantinedCount > 1 && may("operate") && release("all", `Release all ${quarantinedCount}`)}
      </Section>
      <Section title="Retention">
        <p class="intro">
          The blocks stored now expire one after another between the two times shown. Downsampling sums up the
          profiles of each series per 5 minutes or per hour, once their day is as old as shown.
        </p>
        <Table
          columns={compaction.TENANT_COLUMNS}
          rows={tenants}
          total={tenantCount}
          otherwise="No data is stored."
        />
      </Section>
    </>
  );
}

const CORRUPT_COLUMNS: readonly Column<CorruptBlockReport>[] = [
  ["Block", ({ block, object }) => [block, <code key="object">{object}</code>]],
  ["Problem", ({ problem, reason }) => `${problem}: ${reason}`, "prose"],
  ...BLOCK_COLUMNS,
  ["Last seen", ({ lastMetMs }) => timeText(lastMetMs)],
];

export function CorruptBlocks({ rebuildCommand }: { readonly rebuildCommand: string }): VNode {
  return (
    <>
      <p class="intro">
        Queries that need these blocks fail in Grafana and other clients. Hearth's own pages and command show
        the rest, with a warning.
      </p>
      <Section title="Blocks that queries could not read" note={`Times in ${formatZone(nowMs())}`}>
        <Pane query={usePageJson<{ blocks: CorruptBlockReport[] }>("corrupt-blocks")}>
          {({ blocks }) => (
            <Table
              columns={CORRUPT_COLUMNS}
              rows={blocks}
              otherwise="Queries found no corrupt blocks in the last hour."
              actions={({ block }) => discard(block)}
            />
          )}
        </Pane>
      </Section>
      <Section title="How to recover">
        <p class="intro">
          <b>If the bucket was restored from a copy,</b> discard nothing here. Run{" "}
          <code>{rebuildCommand}</code> beside a metastore node.
        </p>
        <p class="intro">
          <b>If the block was merged a few minutes ago,</b> wait. Its sources still exist, and take its place
          when they are due for removal, after 15 minutes by default.
        </p>
        <p class="intro">
          <b>Restore the object</b> from a copy of the bucket, or from an older version of it, under the same
          key. Queries use it again within 15 seconds. If the block is quarantined, release it on the{" "}
          <a href="compaction">compaction page</a>.
        </p>
        <p class="intro">
          <b>Discard the block</b> if there is no copy. {DISCARD_EFFECT}
        </p>
      </Section>
    </>
  );
}

const DISCARD_EFFECT =
  "The block is read once more, and kept if it is intact. Otherwise, this removes it from the index and deletes its object, including datasets that are still readable. Its profiles are lost, unless its sources still exist, and the warning ends.";

/** @param block - a block's ID, or `all`. */
function release(block: string, label: string): VNode {
  return <Action label={label} run={() => postForm("compaction", { release: block })} />;
}

function discard(block: string): VNode | undefined {
  // Discarding also takes the role `delete` in all tenants, in which case there is no list of them.
  if (tenantsWith("delete")) return undefined;
  const confirmation = {
    title: `Discard block ${block}?`,
    text: DISCARD_EFFECT,
    label: "Delete permanently",
  };
  return (
    <Action
      label="Discard"
      confirmation={confirmation}
      run={() => postForm("compaction", { discard: block })}
    />
  );
}
