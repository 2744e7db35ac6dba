import { parseFunctionName, type CallPair, type Origin } from "@hearth/analysis";
import { plural } from "@hearth/reports/text/numbers";
import { type Shorten, shortNamesFor } from "@hearth/reports/text/short-names";
import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { setParams } from "../address/router.ts";
import { useSize } from "../browser/layout.ts";
import { useStore } from "../browser/store.ts";
import { Menu } from "../controls/menu.tsx";
import { EmptyState } from "../controls/pane.tsx";
import { OriginSwatch } from "../flame/origin-swatch.tsx";
import { hoveredInGraph, hoveredInList } from "../flame/scene.ts";
import { useSearchText } from "./list-controls.tsx";

/** This many rows are rendered beyond each edge, so that arrow keys always find a next row. */
const OVERSCAN = 6;

export interface VirtualListProps<Row> {
  /** The list scrolls back to the top when this array changes. */
  readonly rows: readonly Row[];
  /** The number of rows beyond the server's row limit. */
  readonly omittedCount: number;
  readonly rowHeightPx: number;
  /** Returns the function to highlight in the flame graph while the pointer is over the row. */
  readonly functionOf?: (row: Row) => string;
  readonly onSelect: (row: Row) => void;
  /** Returns the items of the row's context menu. */
  readonly menuOf?: ((row: Row) => VNode) | undefined;
  readonly children: (row: Row) => VNode;
}

/** A list of functions that renders only the rows in view. The whole list is one tab stop. */
export function VirtualList<Row>(props: VirtualListProps<Row>): VNode {
  const { rows, rowHeightPx, functionOf, omittedCount } = props;
  const ref = useRef<HTMLDivElement>(null);
  const [topRow, setTopRow] = useState(0);
  const [focusedRow, setFocusedRow] = useState(0);
  const [menu, setMenu] = useState<{ x: number; y: number; row: Row } | undefined>(undefined);
  const openMenu = (event: MouseEvent, row: Row): void => {
    if (!props.menuOf) return;
    event.preventDefault();
    setMenu({ x: event.clientX, y: event.clientY, row });
  };
  const hovered = useStore(hoveredInGraph);
  const start = Math.max(0, topRow - OVERSCAN);
  const end = Math.min(rows.length, topRow + Math.ceil(useSize(ref).height / rowHeightPx) + OVERSCAN);
  const tabStop = focusedRow >= start && focusedRow < end ? focusedRow : topRow;
  useLayoutEffect(() => {
    if (topRow > 0) ref.current?.scrollTo({ top: 0 });
    return () => hoveredInList.set(undefined);
  }, [rows]);
  return (
    <div
      ref={ref}
      class="function-rows"
      onScroll={(event) => setTopRow(Math.floor(event.currentTarget.scrollTop / rowHeightPx))}
    >
      <ul
        style={{ height: `${rows.length * rowHeightPx}px`, paddingTop: `${start * rowHeightPx}px` }}
        onKeyDown={moveFocus}
      >
        {rows.slice(start, end).map((row, i) => (
          <li key={start + i} aria-posinset={start + i + 1} aria-setsize={rows.length}>
            <button
              class={functionOf && functionOf(row) === hovered ? "function-row hovered" : "function-row"}
              style={{ height: `${rowHeightPx}px` }}
              tabIndex={start + i === tabStop ? 0 : -1}
              onFocus={() => setFocusedRow(start + i)}
              onContextMenu={(event) => openMenu(event, row)}
              {...rowHandlers(functionOf?.(row), () => props.onSelect(row))}
            >
              {props.children(row)}
            </button>
          </li>
        ))}
      </ul>
      {omittedCount > 0 && (
        <p class="list-note">Search to see {plural(omittedCount, "smaller entry", "smaller entries")}.</p>
      )}
      {rows.length === 0 && <NoRows />}
      {menu && (
        <Menu anchor={menu} label="Function" onClose={() => setMenu(undefined)}>
          {props.menuOf?.(menu.row)}
        </Menu>
      )}
    </div>
  );
}

/**
 * Returns a row's event handlers. Hovering over the row highlights the function `name` in the flame
 * graph. Clicking the row ends the highlight and calls `select`.
 */
export function rowHandlers(
  name: string | undefined,
  select: () => void,
): { onPointerEnter: (event: PointerEvent) => void; onPointerLeave: () => void; onClick: () => void } {
  return {
    onPointerEnter: ({ pointerType }) => hoveredInList.set(pointerType === "touch" ? undefined : name),
    onPointerLeave: () => hoveredInList.set(undefined),
    onClick() {
      hoveredInList.set(undefined);
      select();
    },
  };
}

export function FunctionName({
  name,
  origin,
  shorten,
}: {
  name: string;
  origin: Origin;
  shorten: Shorten;
}): VNode {
  return (
    <span class="function-name" title={name}>
      <OriginSwatch origin={origin} packageName={parseFunctionName(name).package} />
      <span class="cut">
        <bdi>{shorten(name)}</bdi>{" "}
      </span>
    </span>
  );
}

/**
 * Names a call pair (the last function of the user's own code on a stack, and its callee) on two
 * lines, such as "promo.(*Rule).Matches", "calls regexp.MustCompile".
 */
export function CallName(pair: CallPair & { readonly shorten: Shorten }): VNode {
  const { caller, callee, owner, shorten } = pair;
  const call = callee ? `calls ${shorten(callee)}` : "in the function itself";
  return (
    <span class="call-name">
      <FunctionName name={listedFunctionOf(pair)} origin={owner} shorten={shorten} />
      <small class="quiet cut" title={callee}>
        {caller ? call : "runs outside your code"}{" "}
      </small>
    </span>
  );
}

export function shortNamesOfCalls(pairs: readonly CallPair[]): Shorten {
  return shortNamesFor(pairs.flatMap(({ caller, callee }) => [caller, callee]));
}

/** Returns the function that a call pair is listed under. */
export function listedFunctionOf({ caller, callee }: CallPair): string {
  return caller || callee;
}

function NoRows(): VNode {
  const search = useSearchText();
  if (!search) return <EmptyState title="This list is empty" />;
  return (
    <EmptyState title={`Nothing in this list matches “${search}”`}>
      <button class="button" onClick={() => setParams({ find: "" }, { replace: true })}>
        Clear the search
      </button>
    </EmptyState>
  );
}

function moveFocus(event: KeyboardEvent): void {
  if (event.key !== "ArrowDown" && event.key !== "ArrowUp") return;
  event.preventDefault();
  const item = (event.target as Element).closest("li");
  const next = (
    event.key === "ArrowDown" ? item?.nextElementSibling : item?.previousElementSibling
  )?.querySelector("button");
  next?.focus({ preventScroll: true });
  next?.scrollIntoView({ block: "nearest" });
}
