import type { LibraryTotal, Origin, ProfileAnalysis } from "@hearth/analysis";
import { withoutIdleRows } from "@hearth/reports/text/idle";
import { LIBRARIES_EXPLANATION } from "@hearth/reports/text/names";
import { type Format, formatShare } from "@hearth/reports/text/numbers";
import { shortNamesFor } from "@hearth/reports/text/short-names";
import type { VNode } from "preact";
import { useMemo } from "preact/hooks";

import { currentAddress, setParams, useAddress } from "../address/router.ts";
import { useMediaQuery } from "../browser/layout.ts";
import { MenuItem } from "../controls/menu.tsx";
import { copyText } from "../controls/toast.tsx";
import { OriginSwatch } from "../flame/origin-swatch.tsx";
import { OwnCodeItems } from "../own-code/own-code-items.tsx";
import {
  CallName,
  FunctionName,
  listedFunctionOf,
  shortNamesOfCalls,
  VirtualList,
} from "./function-rows.tsx";
import { ChoiceButtons, IdleNote, useShowsIdle } from "./list-controls.tsx";
import { ownShareOf } from "./own-share.ts";
import { FunctionMenuItems } from "./stack-filter-controls.tsx";
import type { Analysis } from "./use-analysis.ts";

/**
 * The list opens on "Your code" only if the application's own code, as opposed to libraries and the
 * runtime, is on at least this share of the stacks.
 */
const MIN_OWN_SHARE = 0.05;

export interface FunctionListProps {
  readonly analysis: Analysis<ProfileAnalysis>;
  /** The result whose rows are listed. During a search, it holds only the matches. */
  readonly listed: ProfileAnalysis;
  readonly format: Format;
  /** How many versions of the service the profile adds up. */
  readonly versionCount?: number | undefined;
}

export function FunctionList(props: FunctionListProps): VNode {
  const { get } = useAddress();
  const { versionCount = 1 } = props;
  const { total, selfByOwner } = props.analysis.result;
  // Leaves out the functions in which threads only wait for work.
  const busy = useMemo(() => withoutIdleRows(props.analysis.result), [props.analysis]);
  const isSearch = props.listed !== props.analysis.result;
  const listed = useShowsIdle() || isSearch ? props.listed : busy.analysis;
  const own = ownShareOf(props.analysis.result);
  const opensOnCalls = own.least >= MIN_OWN_SHARE && props.listed.calls.some((call) => call.caller);
  const list = get("list", opensOnCalls ? "calls" : "all");
  const sort = get("sort") === "total" ? "total" : "self";
  return (
    <section class="functions fill" aria-label="Functions">
      <div class="function-row list-head">
        <span class="list-tabs">
          <ChoiceButtons
            parameter="list"
            value={list}
            labels={{ calls: "Your code", libraries: "Libraries", all: "All functions" }}
            titles={{
              calls: `Your code uses ${formatShare(selfByOwner.own / total)} itself, and ${own.text} with its calls. A function has a row for itself, and one for each library function that it calls.`,
              libraries: LIBRARIES_EXPLANATION,
            }}
          />
        </span>
        {list === "calls" || list === "libraries" ? (
          <span>Share</span>
        ) : (
          <ChoiceButtons
            parameter="sort"
            value={sort}
            labels={{ self: "Self", total: "Total" }}
            titles={{ self: "The function alone", total: "The function and its calls" }}
          />
        )}
      </div>
      {versionCount > 1 && <p class="list-caption quiet">Covers {versionCount} versions together.</p>}
      {busy.note && !isSearch && <IdleNote note={busy.note} />}
      {list === "calls" ? (
        <Calls {...props} />
      ) : list === "libraries" ? (
        <Libraries {...props} listed={listed} />
      ) : (
        <Functions {...props} listed={listed} sort={sort} />
      )}
    </section>
  );
}

function Calls({ analysis, listed, format }: FunctionListProps): VNode {
  const { callCount, total } = listed;
  const calls = useMemo(() => listed.calls.filter((call) => call.caller), [listed]);
  const shorten = useMemo(() => shortNamesOfCalls(calls), [calls]);
  return (
    <VirtualList
      rows={calls}
      omittedCount={callCount - listed.calls.length}
      rowHeightPx={42}
      functionOf={(call) => call.callee || call.caller}
      onSelect={(call) => selectFunction(listedFunctionOf(call))}
      menuOf={(call) => <RowItems analysis={analysis} name={call.caller} origin={call.owner} />}
    >
      {(call) => (
        <>
          <CallName {...call} shorten={shorten} />
          <Amount value={call.value} largest={calls[0]!.value} total={total} format={format} />
        </>
      )}
    </VirtualList>
  );
}

function Functions({
  analysis,
  listed,
  format,
  sort,
}: FunctionListProps & { sort: "self" | "total" }): VNode {
  const { functions, functionCount, total } = listed;
  const rows = useMemo(() => functions.toSorted((a, b) => b[sort] - a[sort]), [functions, sort]);
  const shorten = useMemo(() => shortNamesFor(functions.map(({ name }) => name)), [functions]);
  return (
    <VirtualList
      rows={rows}
      omittedCount={functionCount - rows.length}
      rowHeightPx={useMediaQuery("(pointer: coarse)") ? 36 : 24}
      functionOf={(row) => row.name}
      onSelect={(row) => selectFunction(row.name)}
      menuOf={(row) => <RowItems analysis={analysis} name={row.name} origin={row.owner} />}
    >
      {(row) => (
        <>
          <FunctionName name={row.name} origin={row.owner} shorten={shorten} />
          <Amount label="self" value={row.self} largest={functions[0]!.self} total={total} format={format} />
          <Amount label="total" value={row.total} largest={total} total={total} format={format} />
        </>
      )}
    </VirtualList>
  );
}

function Libraries({ analysis, listed, format }: FunctionListProps): VNode {
  const { libraries, libraryCount, total } = listed;
  const showFunctions = ({ name, owner }: LibraryTotal): void => {
    // Most Java profilers write packages with slashes.
    const path = name.replaceAll(".", "/");
    const find = analysis.tree.names.some((each) => each.startsWith(path)) ? path : name;
    setParams({ list: owner === "own" ? "calls" : "all", find: name.startsWith("(") ? "" : find });
  };
  return (
    <VirtualList
      rows={libraries}
      omittedCount={libraryCount - libraries.length}
      rowHeightPx={useMediaQuery("(pointer: coarse)") ? 36 : 24}
      onSelect={showFunctions}
    >
      {({ name, owner, value }) => (
        <>
          <span class="function-name" title={name}>
            <OriginSwatch origin={owner} packageName={name} />
            <span class="cut">
              <bdi>{name}</bdi>{" "}
            </span>
          </span>
          <Amount value={value} largest={libraries[0]!.value} total={total} format={format} />
        </>
      )}
    </VirtualList>
  );
}

function RowItems({
  analysis,
  name,
  origin,
}: Pick<FunctionListProps, "analysis"> & { name: string; origin: Origin }): VNode {
  return (
    <>
      <MenuItem onSelect={() => copyText(name, "Copied the function name")}>Copy name</MenuItem>
      {analysis.source.selection && <FunctionMenuItems name={name} />}
      <OwnCodeItems name={name} origin={origin} />
    </>
  );
}

function Amount({
  label,
  value,
  largest,
  total,
  format,
}: {
  label?: string;
  value: number;
  largest: number;
  total: number;
  format: Format;
}): VNode {
  return (
    <span class="amount" title={format(value)} style={{ "--share": `${(100 * value) / (largest || 1)}%` }}>
      {label && <span class="sr">{label} </span>}
      {formatShare(value / total)}
    </span>
  );
}

/** Shows a function's details. If only the list is visible, also shows the graph. */
function selectFunction(fn: string): void {
  setParams({ fn, focus: "", line: "", ...(currentAddress.value.get("panes") === "table" && { panes: "" }) });
}
