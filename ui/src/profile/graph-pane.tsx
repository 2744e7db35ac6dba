import { parseFunctionName } from "@hearth/analysis";
import { isWaiting } from "@hearth/analysis/usage";
import { formatShare, plural, type Format } from "@hearth/reports/text/numbers";
import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef } from "preact/hooks";

import { setParams, useAddress } from "../address/router.ts";
import { useQuery, type Query } from "../api/use-query.ts";
import { useIsPhone } from "../browser/layout.ts";
import { useShortcut } from "../browser/shortcuts.ts";
import { Icon } from "../controls/icon.tsx";
import { MenuButton } from "../controls/menu.tsx";
import { EmptyState, ErrorState, EstimateCaveat, Pane } from "../controls/pane.tsx";
import { showToast } from "../controls/toast.tsx";
import { FlameGraph } from "../flame/flame-graph.tsx";
import { findFocus, focusedName, focusId } from "../flame/focus-id.ts";
import {
  childrenOf,
  functionTree,
  nameOf,
  ROOT,
  scaleTree,
  truncatedWeight,
  weightOf,
  type FrameTree,
} from "../flame/frame-tree.ts";
import { withChains, withoutIdle } from "../flame/simplify-tree.ts";
import { useSearchTest } from "../flame/use-search-test.ts";
import { ChoiceButtons, IdleNote, useSearchText, useShowsIdle } from "./list-controls.tsx";
import { loadFocus } from "./load-focus.ts";
import type { Graphs } from "./source.ts";
import { FunctionMenuItems, StackFilterItems } from "./stack-filter-controls.tsx";
import type { Analysis } from "./use-analysis.ts";

/**
 * The highest node limit. A click on an `other` bar normally zooms in to load the left-out frames.
 * Where zooming would load nothing more, the click raises the node limit instead.
 */
const MAX_NODES = 65_536;
/**
 * The URL parameter `focus` names the frame that is zoomed in on. With this prefix, the frame is in
 * the graph of callers.
 */
const CALLERS_PREFIX = "-";

export interface GraphPaneProps {
  readonly analysis: Analysis<Graphs>;
  readonly rootLabel: string;
  readonly format: Format;
  /** In a comparison, the factor by which side B's values are multiplied. */
  readonly scale?: number;
  readonly samplingInterval: FrameTree["samplingInterval"];
  /**
   * The names of the functions that explain a change, the most important first. The graph never
   * hides them, and scrolls to the first one.
   */
  readonly causes?: readonly string[] | undefined;
  /** The listing of the selected function's source lines. */
  readonly lines?: VNode | undefined;
}

/** Shows the flame graph, or the details of the function that the URL names. */
export function GraphPane(props: GraphPaneProps): VNode {
  const { get } = useAddress();
  const functionName = get("fn");
  const ref = useRef<HTMLDivElement>(null);
  const hadFocus = ref.current?.contains(document.activeElement);
  useShortcut("r", showWholeGraph);
  useLayoutEffect(() => {
    // If the element with the keyboard focus was just removed, focus the pane, so that the next Tab
    // moves into the new graph.
    if (hadFocus && document.activeElement === document.body) ref.current?.focus({ preventScroll: true });
  }, [functionName, get("focus")]);
  return (
    <div ref={ref} class="graph-pane fill" tabIndex={-1}>
      {functionName ? <FunctionDetails {...props} functionName={functionName} /> : <WholeGraph {...props} />}
    </div>
  );
}

function WholeGraph(props: GraphPaneProps): VNode {
  const { resultId, source, maxNodes, tree: initial } = props.analysis;
  const id = useAddress().get("focus");
  const mayNeedMore = id !== "" && truncatedWeight(initial, ROOT) > 0;
  const detail: Query<{ resultId: number; tree: FrameTree }> = useQuery(
    mayNeedMore ? ["focus", resultId, id] : undefined,
    async (signal) => ({
      resultId,
      tree: await loadFocus(tree, { id, maxNodes, load: (options) => source.load(options, signal) }),
    }),
  );
  const tree = detail.data?.resultId === resultId ? detail.data.tree : initial;
  const isMatch = useSearchTest(tree, useSearchText());
  const busy = useMemo(() => {
    const causes = new Set(props.causes);
    return withoutIdle(tree, (name) => isMatch?.(name) || causes.has(tree.names[name]!));
  }, [tree, isMatch, props.causes?.join("\n")]);
  // A link can zoom in on an idle frame (one that only waits for work), which we must then show.
  const isFocusIdle = useMemo(() => weightOf(busy.tree, findFocus(tree, id) ?? ROOT) === 0, [busy, id]);
  const visible = useShowsIdle() || isFocusIdle ? tree : busy.tree;
  // An exported picture has no note, so its root says that something is missing.
  const rootLabel = visible === tree ? props.rootLabel : `${props.rootLabel} · idle frames not drawn`;
  return (
    <div class="fill" aria-busy={detail.isLoading}>
      {detail.error && <ErrorState error={detail.error} onRetry={detail.retry} />}
      {(busy.note ? !isFocusIdle : isWaiting(source.selection?.typeId ?? "")) && (
        <IdleNote note={busy.note} />
      )}
      <LinkedGraph {...props} tree={visible} rootLabel={rootLabel} kind="profile" />
      <div class="zoom-actions">
        <FoldToggle />
        {id !== "" && (
          <>
            <WholeGraphButton />
            <button class="button" onClick={() => showCallers(focusedName(id))}>
              Callers and callees
            </button>
          </>
        )}
      </div>
    </div>
  );
}

function WholeGraphButton(): VNode {
  return (
    <button class="button" onClick={showWholeGraph}>
      <Icon name="back" />
      Whole graph
    </button>
  );
}

type FunctionProps = GraphPaneProps & { readonly functionName: string };

function FunctionDetails(props: FunctionProps): VNode {
  const { functionName, analysis } = props;
  const { selection } = analysis.source;
  const tab = useAddress().get("tab") === "lines" ? "lines" : "";
  return (
    <>
      <div class="callers-head">
        <WholeGraphButton />
        <b class="cut grow" title={functionName}>
          {parseFunctionName(functionName).short}
        </b>
        {props.lines && (
          <div class="function-tools">
            <div class="seg">
              <ChoiceButtons
                parameter="tab"
                value={tab}
                labels={{ "": "Callers and callees", lines: "Lines" }}
              />
            </div>
            {selection && (
              <MenuButton label="Keep or drop the stacks with this function" hasChevron button="Keep or drop">
                <StackFilterItems name={functionName} />
              </MenuButton>
            )}
          </div>
        )}
      </div>
      {(tab === "lines" && props.lines) || <CallersAndCallees {...props} />}
    </>
  );
}

function CallersAndCallees({ functionName, ...props }: FunctionProps): VNode {
  const { resultId, source, maxNodes } = props.analysis;
  const query = useQuery(["callers", resultId, functionName], async (signal) => {
    const result = await source.load({ functionName, maxNodes, omitGraph: true, maxRows: 1 }, signal);
    return { callers: functionTree(result.callers), callees: functionTree(result.callees) };
  });
  const callersTree = query.data?.callers;
  const head = useRef<HTMLParagraphElement>(null);
  const isPhone = useIsPhone();
  useEffect(() => {
    // On a phone, the graph is below the list in which the user has just chosen the function. The
    // page is tall enough to scroll there only after the graph has been laid out.
    if (isPhone && callersTree) head.current?.closest(".graph-pane")?.scrollIntoView();
  }, [callersTree]);
  const name = parseFunctionName(callersTree ? nameOf(callersTree, ROOT) : functionName).short;
  return (
    <>
      <p ref={head} class="function-note quiet">
        {callersTree && summaryOf(callersTree, props)}
      </p>
      <Pane class="fill" query={query}>
        {({ callers, callees }) =>
          callers && callees ? (
            <>
              {callers.end.length > 1 && <LinkedGraph {...props} tree={callers} kind="callers" />}
              <LinkedGraph {...props} rootLabel={name} tree={callees} kind="callees" />
            </>
          ) : (
            <EmptyState title="This function has no samples here">
              <EstimateCaveat estimate={props.analysis.result.estimate} />
            </EmptyState>
          )
        }
      </Pane>
    </>
  );
}

/** A flame graph whose state is in the URL. Each zoom adds a history entry for Back to undo. */
function LinkedGraph(
  props: GraphPaneProps & { tree: FrameTree; kind: "profile" | "callers" | "callees" },
): VNode {
  const { analysis, kind, samplingInterval, scale = 1 } = props;
  const isFolded = useIsFolded() && kind === "profile";
  // A new array with the same names must not scroll the graph again.
  const causes = useMemo(() => props.causes ?? [], [props.causes?.join("\n")]);
  const tree = useMemo(() => {
    const scaled = scaleTree(props.tree, scale);
    return { ...(isFolded ? withChains(scaled) : scaled), samplingInterval };
  }, [props.tree, scale, samplingInterval, isFolded]);
  const parameter = useAddress().get("focus");
  const prefix = kind === "callers" ? CALLERS_PREFIX : "";
  const id =
    parameter.startsWith(CALLERS_PREFIX) === (kind === "callers") ? parameter.slice(prefix.length) : "";
  const focus = useMemo(() => findFocus(tree, id) ?? ROOT, [tree, id]);
  const onFocus = (frame: number): void =>
    setParams({ focus: frame === ROOT ? "" : prefix + focusId(tree, frame) });
  const onLoadMore = (parent: number): void => {
    if (kind === "profile" && parent !== focus) onFocus(parent);
    else if (analysis.maxNodes < MAX_NODES) setParams({ nodes: Math.min(MAX_NODES, 4 * analysis.maxNodes) });
    else showToast("No more frames fit in this graph. The search covers all of them.");
  };
  return (
    <FlameGraph
      {...props}
      tree={tree}
      focus={focus}
      causes={causes}
      isFolded={isFolded}
      search={useSearchText()}
      rootTotal={rootTotalOf(analysis)}
      onFocus={onFocus}
      onLoadMore={onLoadMore}
      onShowCallers={showCallers}
      MoreItems={analysis.source.selection && FunctionMenuItems}
      onFind={(find) => setParams({ find, focus: "", fn: "" })}
    />
  );
}

function summaryOf(callers: FrameTree, { analysis, format, scale = 1 }: GraphPaneProps): string {
  const total = callers.total[ROOT]! * scale;
  const before = callers.baseline?.total[ROOT];
  const amount =
    before === undefined
      ? `${format(total)}, ${formatShare(total / rootTotalOf(analysis))}`
      : `${format(before)} to ${format(total)}`;
  return `${amount}, ${plural(childrenOf(callers, ROOT).length, "caller")}`;
}

function rootTotalOf({ tree }: Analysis<Graphs>): number {
  return (tree.baseline ?? tree).total[ROOT]!;
}

function showCallers(fn: string): void {
  setParams({ fn, focus: "", tab: "", line: "" });
}

function showWholeGraph(): void {
  setParams({ focus: "", fn: "", tab: "", line: "", version: "" });
}

/**
 * Tells whether the flame graph folds chains, as it does by default. A chain is a run of frames in
 * which each callee has nearly all of its caller's cost. Folded, it takes one row.
 */
function useIsFolded(): boolean {
  return useAddress().get("frames") !== "all";
}

function FoldToggle(): VNode {
  const isFolded = useIsFolded();
  return (
    <button
      class="button fold-toggle"
      title={isFolded ? "Give each frame its own row" : "Draw calls that only pass their cost on as one row"}
      onClick={() => setParams({ frames: isFolded ? "all" : "" }, { replace: true })}
    >
      {isFolded ? "Unfold" : "Fold"} chains
    </button>
  );
}
