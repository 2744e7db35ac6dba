import { formatShare, plural, type Format } from "@hearth/reports/text/numbers";
import { shortNamesFor } from "@hearth/reports/text/short-names";
import {
  describeMismatch,
  listRows,
  type FileLines,
  type LineCost,
} from "@hearth/reports/text/source-listing";
import { reportsOnlyFirstLine } from "@hearth/reports/text/verdicts";
import type { VNode } from "preact";
import { useEffect, useMemo, useRef } from "preact/hooks";

import { linkWith, useAddress } from "../address/router.ts";
import { useQuery } from "../api/use-query.ts";
import { useIsPhone } from "../browser/layout.ts";
import { useStore } from "../browser/store.ts";
import { maxOf } from "../chart/paths.ts";
import { listCallees, type CallContext } from "./callees.ts";
import { fetchSource, isOnGitHub, SourceProblem, type SourceFile } from "./github.tsx";
import { readFromFolder, sourceFolder } from "./source-folder.tsx";
import { fillTemplate, guessPath, repositoryName, type LinkSettings } from "./source-links.ts";

const MAX_CALLEES = 4;

export interface FileListingProps extends FileLines, CallContext {
  readonly functionName: string;
  /**
   * Formats a sum of samples. Undefined for a gauge, whose snapshots mean nothing when summed over
   * time. See docs/concepts/charts.md#gauges.
   */
  readonly format: Format | undefined;
  readonly wantsSource: boolean;
  readonly links: LinkSettings | undefined;
  /** The first listing scrolls to its highlighted line, or else to its most costly one. */
  readonly isFirst: boolean;
  readonly highlightedLine: number | undefined;
}

/** Lists the costly lines of one file. The table stays while the source loads, and if it fails. */
export function FileListing(props: FileListingProps): VNode {
  const { file, costs, functionName, version, format, highlightedLine } = props;
  const { repository, gitRef, rootPath = "", profileTotal = 0 } = version;
  const folder = useStore(sourceFolder);
  const wantsSource = props.wantsSource && (folder || isOnGitHub(version)) && costs.some(({ line }) => line);
  const source = useQuery(
    wantsSource ? ["source", folder?.id, repository, gitRef, rootPath, file, functionName] : undefined,
    (signal) =>
      folder
        ? readFromFolder(folder, { localPath: file, rootPath, functionName })
        : fetchSource(version, { file, functionName }, signal),
  );
  // Both split the whole file, which is too slow for every render.
  const { rows, mismatch } = useMemo(
    () => ({
      rows: listRows(costs, source.data?.text, reportsOnlyFirstLine(functionName)),
      mismatch: source.data && describeMismatch(source.data.text, costs, functionName),
    }),
    [source.data, version],
  );
  const largest = maxOf(costs.map(({ total = 0 }) => total));
  const name = file.replace(/^.*[/\\]/u, "");
  const highlighted = highlightedLine ? costs.find(({ line }) => line === highlightedLine) : undefined;
  const target = highlighted ?? costs.find(({ total }) => total === largest);
  const targetRow = useRef<HTMLTableRowElement>(null);
  const isPhone = useIsPhone();
  useEffect(() => {
    // On a phone, the whole page scrolls, and the lines start below the fold.
    const row = props.isFirst ? targetRow.current : null;
    if (row && isPhone) return keepInView(row);
    return row?.scrollIntoView({ block: "nearest" });
  }, [source.data, highlightedLine]);
  const amount = (value = 0, className = "num"): VNode => (
    <td class={className}>
      {value > 0 && (
        <span class="amount" title={format?.(value)} style={{ "--share": `${(100 * value) / largest}%` }}>
          {formatShare(value / profileTotal)}
        </span>
      )}
    </td>
  );
  return (
    <div aria-busy={source.isLoading}>
      {mismatch && (
        <p class="lines-note mismatch" role="status">
          {mismatch}
        </p>
      )}
      <table class={source.data ? "listing has-source" : "listing"}>
        <thead>
          <tr>
            <th class="num" title="The line and the functions that it calls">
              Total
            </th>
            <th class="num hide-phone" title="The line alone">
              Self
            </th>
            <th>Line</th>
            <th>
              <FileLink {...props} source={source.data} line={target?.line || 1} />
            </th>
          </tr>
        </thead>
        <tbody>
          {rows.map(({ line, cost, text, followsGap }) => (
            <tr
              key={line}
              ref={cost && cost === target ? targetRow : null}
              class={followsGap ? "follows-gap" : undefined}
              aria-current={cost && cost === highlighted ? "location" : undefined}
            >
              {amount(cost?.total)}
              {amount(cost?.self, "num hide-phone")}
              <th scope="row" class="mono">
                {line === 0 ? "unknown" : source.data || !name ? line : `${name}:${line}`}
              </th>
              <td>
                {text !== undefined && <code>{text}</code>}
                {cost && <Callees cost={cost} context={props} />}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {source.error && folder && <p class="lines-note">No source: {source.error.message}.</p>}
      {source.error && !folder && <SourceProblem error={source.error} onRetry={source.retry} />}
      {source.data?.url && !gitRef && (
        <p class="lines-note">
          This is the default branch, so the lines may have moved. Set <code>service_git_ref</code> to the
          commit that runs.
        </p>
      )}
    </div>
  );
}

/** Names the file, and links to a line through the tenant's template, or else to GitHub. */
function FileLink(
  props: FileListingProps & { readonly source: SourceFile | undefined; readonly line: number },
): VNode {
  const { file, functionName, version, links, source, line } = props;
  const repository = repositoryName(version.repository ?? "");
  const profiled = { localPath: file, rootPath: version.rootPath ?? "", functionName };
  const templateUrl = fillTemplate(links?.template ?? "", {
    path: guessPath(profiled, repository, links?.buildFolders ?? []),
    line: String(line),
    ref: version.gitRef || "HEAD",
    repository,
    service: useAddress().get("service"),
  });
  const href = templateUrl ?? (source?.url && `${source.url}#L${line}`);
  const name = source?.path ?? file;
  if (!href) return <>{name || "Calls"}</>;
  return (
    <a class="link" href={href} target="_blank" rel="noreferrer">
      {name || "The file"} on {new URL(href).hostname}
    </a>
  );
}

function Callees({
  cost,
  context,
}: {
  readonly cost: LineCost;
  readonly context: CallContext;
}): VNode | null {
  const callees = listCallees(cost, context);
  if (callees.length === 0) return null;
  const shorten = shortNamesFor(callees.map(({ name }) => name));
  const shareOf = (value = 0): string => formatShare(value / (context.version.profileTotal ?? 0));
  return (
    <ul class="line-callees">
      {callees.slice(0, MAX_CALLEES).map(({ name, total, isCause, isNew }) => (
        <li key={name} class={isCause ? "is-cause" : undefined}>
          calls{" "}
          <a class="link" title={name} href={linkWith({ fn: name, line: "" })}>
            {shorten(name)}
          </a>{" "}
          {(callees.length > 1 || shareOf(total) !== shareOf(cost.total)) && shareOf(total)}
          {isCause && <span class="more"> · causes the regression</span>}
          {isNew && " · new in this version"}
        </li>
      ))}
      {callees.length > MAX_CALLEES && <li>and {plural(callees.length - MAX_CALLEES, "smaller call")}</li>}
    </ul>
  );
}

/**
 * Centers a row, and does so again whenever a late notice above it makes the page longer. That ends
 * when the user does anything, or when the returned function is called.
 */
function keepInView(row: Element): () => void {
  const observer = new ResizeObserver(() => row.scrollIntoView({ block: "center" }));
  for (let above = row.parentElement; above; above = above.parentElement) observer.observe(above);
  const listening = new AbortController();
  const stop = (): void => {
    observer.disconnect();
    listening.abort();
  };
  for (const type of ["pointerdown", "wheel", "keydown"])
    addEventListener(type, stop, { signal: listening.signal });
  return stop;
}
