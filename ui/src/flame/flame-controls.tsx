import { errorOf, isSamplingNoise } from "@hearth/analysis/estimate";
import { formatChange, formatShare, type Format } from "@hearth/reports/text/numbers";
import type { ComponentType, DOMAttributes, VNode } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";

import { after } from "../browser/clock.ts";
import { Menu, MenuItem, Tooltip } from "../controls/menu.tsx";
import type { Point } from "../controls/placement.ts";
import { copyText } from "../controls/toast.tsx";
import { OwnCodeItems } from "../own-code/own-code-items.tsx";
import { nameOf, ROOT, type FrameTree } from "./frame-tree.ts";
import { barAt, barHasName, barOf, neighborOf, paintedWidth, type Direction } from "./layout.ts";
import { ORIGIN_NAMES, OriginSwatch } from "./origin-swatch.tsx";
import { barTopPx, hoveredInGraph, isOtherBar, lineOf, type Scene } from "./scene.ts";

const MAX_OUTLINES = 100;

export interface FrameActions {
  readonly onFocus: (frame: number) => void;
  readonly onShowCallers: (name: string) => void;
  readonly onFind: (name: string) => void;
  /** Adds items to the menu of a frame. */
  readonly MoreItems?: ComponentType<{ readonly name: string }> | undefined;
}

interface FlameControlsProps extends FrameActions {
  readonly title: string;
  readonly scene: Scene;
  readonly format: Format;
  /** Called for a click or Enter. */
  readonly onActivate: (bar: number) => void;
}

interface BarAtPoint extends Point {
  readonly bar: number;
}

const MAX_LISTED_FRAMES = 12;

const LONG_PRESS_MS = 450;

/**
 * A transparent layer over the canvas that handles input. The layer draws the outlines of bars as
 * DOM elements, so that moving an outline does not repaint the canvas.
 */
export function FlameControls(props: FlameControlsProps): VNode {
  const { scene, format } = props;
  const ref = useRef<HTMLDivElement>(null);
  const [hovered, setHovered] = useBarState(scene);
  const [menu, setMenu] = useBarState(scene);
  const { cursor, onKeyDown } = useCursor(props);
  const outlines = useMemo(() => hovered && outlinesFor(scene, hovered.bar), [scene, hovered?.bar]);
  const hoveredName = hovered && functionOf(scene, hovered.bar);
  useLayoutEffect(() => {
    hoveredInGraph.set(hoveredName);
    return () => hoveredInGraph.set(undefined);
  }, [hoveredName]);

  const locate = ({ clientX: x, clientY: y }: MouseEvent): BarAtPoint | undefined => {
    const { left, top } = ref.current!.getBoundingClientRect();
    const bar = barAt(scene.layout, {
      xPx: x - left,
      row: lineOf(scene, Math.floor((y - top) / scene.rowHeightPx)),
    });
    return bar === undefined ? undefined : { bar, x, y };
  };
  const openMenu = (event: MouseEvent): void => {
    // The keyboard's context menu key sends an event with no button, positioned in the middle of
    // the element. In that case, open the menu for the bar at the keyboard cursor.
    const isKey = event.button < 0 && (event as PointerEvent).pointerType !== "touch";
    const target = isKey ? { bar: cursor, x: event.clientX, y: event.clientY } : locate(event);
    if (!target || functionOf(scene, target.bar) === undefined) return;
    event.preventDefault();
    setMenu(target);
  };
  const onClick = (event: MouseEvent): void => {
    const target = locate(event);
    if (target) props.onActivate(target.bar);
  };
  return (
    <>
      <div
        ref={ref}
        class={hovered ? "flame-controls pointing" : "flame-controls"}
        role="application"
        aria-label={props.title}
        aria-description="Arrow keys move between frames, and Enter zooms in. The function list has the same numbers."
        tabIndex={0}
        onPointerMove={(event) => setHovered(event.pointerType === "touch" ? undefined : locate(event))}
        onPointerLeave={() => setHovered(undefined)}
        onClick={onClick}
        onContextMenu={openMenu}
        onKeyDown={onKeyDown}
        {...useLongPress(openMenu)}
      >
        <Cursor scene={scene} bar={cursor} />
        {outlines}
        <p class="sr" aria-live="polite">
          {screenReaderText({ scene, bar: cursor, format })}
        </p>
      </div>
      {menu && <FrameMenu {...props} target={menu} onClose={() => setMenu(undefined)} />}
      {!menu && hovered && hovered.bar !== ROOT && (
        <Tooltip at={hovered}>
          <FrameDetails scene={scene} bar={hovered.bar} format={format} />
        </Tooltip>
      )}
    </>
  );
}

/** Remembers a bar until the layout changes, because a new layout numbers its bars differently. */
function useBarState({ layout }: Scene): [BarAtPoint | undefined, (target: BarAtPoint | undefined) => void] {
  const [state, setState] = useState({ layout, target: undefined as BarAtPoint | undefined });
  return [state.layout === layout ? state.target : undefined, (target) => setState({ layout, target })];
}

/** Tracks the bar that the keys act on. The cursor returns to the focused bar after each zoom. */
function useCursor({ scene, ...actions }: FlameControlsProps): {
  cursor: number;
  onKeyDown: (event: KeyboardEvent) => void;
} {
  const { layout, growsUp } = scene;
  const { tree, first, focusBar } = layout;
  const focus = first[focusBar]!;
  const [moved, setMoved] = useState<{ tree: FrameTree; focus: number; frame: number } | undefined>(
    undefined,
  );
  const bar =
    (moved?.tree === tree && moved.focus === focus ? barOf(layout, moved.frame) : undefined) ?? focusBar;
  const cursor = growsUp && bar === ROOT ? neighborOf(layout, bar, "child") : bar;
  const name = functionOf(scene, cursor);
  const move = (direction: Direction) => () =>
    setMoved({ tree, focus, frame: first[neighborOf(layout, cursor, direction)]! });
  const keys: Record<string, (() => void) | undefined> = {
    ArrowDown: move(growsUp ? "parent" : "child"),
    ArrowUp: move(growsUp ? "child" : "parent"),
    ArrowLeft: move("left"),
    ArrowRight: move("right"),
    Enter: () => actions.onActivate(cursor),
    Escape: () => actions.onFocus(ROOT),
    ...(name !== undefined && { s: () => actions.onShowCallers(name), c: () => copyName(name) }),
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const action = keys[event.key];
    if (!action || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    action();
  };
  return { cursor, onKeyDown };
}

function Cursor({ scene, bar }: { scene: Scene; bar: number }): VNode {
  const ref = useRef<HTMLElement>(null);
  // Keep the cursor in view. While the graph lacks the keyboard focus, CSS hides the cursor, and
  // `scrollIntoView` does nothing.
  useLayoutEffect(() => {
    ref.current?.scrollIntoView({ block: "nearest" });
  }, [bar]);
  return <i ref={ref} class="flame-cursor" style={boxOf(scene, bar)} />;
}

function FrameMenu(props: FlameControlsProps & { target: BarAtPoint; onClose: () => void }): VNode {
  const { scene, target } = props;
  const frame = scene.layout.first[target.bar]!;
  const name = nameOf(scene.layout.tree, frame);
  // Touch screens have no tooltip, so the menu repeats the name and the numbers.
  return (
    <Menu anchor={target} label="Frame" onClose={props.onClose}>
      <p class="frame-summary quiet">{screenReaderText({ ...props, bar: target.bar })}</p>
      <MenuItem hint={<kbd>Enter</kbd>} onSelect={() => props.onFocus(frame)}>
        Zoom in
      </MenuItem>
      <MenuItem hint={<kbd>s</kbd>} onSelect={() => props.onShowCallers(name)}>
        Callers and callees
      </MenuItem>
      <MenuItem hint={<kbd>c</kbd>} onSelect={() => copyName(name)}>
        Copy name
      </MenuItem>
      <MenuItem onSelect={() => props.onFind(name)}>Find everywhere</MenuItem>
      {props.MoreItems && <props.MoreItems name={name} />}
      <OwnCodeItems name={name} origin={scene.layout.tree.owners[scene.layout.tree.name[frame]!]!} />
    </Menu>
  );
}

/** Outlines a bar, and the other bars of the same function that are wide enough to see. */
function outlinesFor(scene: Scene, hovered: number): VNode[] {
  const { layout } = scene;
  const bars = [hovered];
  const name =
    functionOf(scene, hovered) === undefined ? undefined : layout.tree.name[layout.first[hovered]!];
  for (let bar = 1; bar < layout.barCount && bars.length < MAX_OUTLINES; bar++) {
    if (layout.width[bar]! > 3 && barHasName(layout, bar, (other) => other === name)) bars.push(bar);
  }
  return bars.map((bar) => <i style={boxOf(scene, bar)} />);
}

function boxOf(scene: Scene, bar: number): Record<string, string> {
  return {
    left: `${scene.layout.x[bar]}px`,
    top: `${barTopPx(scene, bar)}px`,
    width: `${paintedWidth(scene.layout.width[bar]!)}px`,
    height: `${scene.rowHeightPx - 1}px`,
  };
}

function functionOf(scene: Scene, bar: number): string | undefined {
  return bar === ROOT || isOtherBar(scene, bar)
    ? undefined
    : nameOf(scene.layout.tree, scene.layout.first[bar]!);
}

function copyName(name: string): void {
  copyText(name, "Copied the function name");
}

interface FrameDetailsProps {
  readonly scene: Scene;
  readonly bar: number;
  readonly format: Format;
}

/** The content of a bar's tooltip. */
function FrameDetails(props: FrameDetailsProps): VNode {
  const { scene, bar } = props;
  const { tree, first, last } = scene.layout;
  if (isOtherBar(scene, bar)) {
    return (
      <div class="frame-details">
        <b>Small frames that were left out</b>
        <Numbers {...props} />
        <p class="quiet">Click to load them</p>
      </div>
    );
  }
  // A bar can stand for a chain of nested calls that was folded (see `Layout`).
  const chain = [...tree.name.subarray(first[bar], last[bar]! + 1)];
  const { file, package: packageName } = scene.styles.describe(chain.at(-1)!);
  const origin = tree.owners[chain.at(-1)!]!;
  return (
    <div class="frame-details">
      {chain.slice(0, MAX_LISTED_FRAMES).map((name) => (
        <b>{scene.styles.describe(name).short}</b>
      ))}
      <p>
        <OriginSwatch origin={origin} packageName={packageName} />{" "}
        {[file || packageName, ORIGIN_NAMES[origin]].filter(Boolean).join(" · ")}
      </p>
      <Numbers {...props} />
      {chain.length > 1 && <p class="quiet">Click to unfold {chain.length} frames</p>}
    </div>
  );
}

/** Describes a bar for screen readers. */
function screenReaderText({ scene, bar, format }: FrameDetailsProps): string {
  if (bar === ROOT) return scene.rootLabel;
  const { tree, first, last } = scene.layout;
  const frame = first[bar]!;
  const folded = last[bar] === frame ? "" : ` and ${last[bar]! - frame} folded frames`;
  const [a, b, change] = cellsOf({ scene, bar, format }, "total");
  return `${nameOf(tree, frame)}${folded}, ${tree.baseline ? `A ${a}, B ${b}, change ${change}` : `${a}, ${b}`}`;
}

function Numbers(props: FrameDetailsProps): VNode {
  const { scene, bar } = props;
  // Hide the self value in a tree of callers, where it only means that stack traces start at the
  // frame.
  const hasSelf = !scene.growsUp && !isOtherBar(scene, bar);
  const row = (title: string, column: "total" | "self"): VNode => (
    <tr>
      <th>{title}</th>
      {cellsOf(props, column).map((cell) => (
        <td>{cell}</td>
      ))}
    </tr>
  );
  return (
    <table>
      {scene.layout.tree.baseline && (
        <tr>
          <th>Share of A</th>
          <td class="less">A</td>
          <td class="more">B</td>
          <td>Change</td>
        </tr>
      )}
      {row("Total", "total")}
      {hasSelf && row("Self", "self")}
    </table>
  );
}

function cellsOf(
  { scene: { layout, rootTotal }, bar, format }: FrameDetailsProps,
  column: "total" | "self",
): string[] {
  const { tree, first, last } = layout;
  const end = (column === "self" ? last : first)[bar]! + 1;
  const sum = (values: Float64Array): number => values.subarray(first[bar], end).reduce((a, b) => a + b);
  const value = sum(tree[column]);
  if (!tree.baseline)
    return [
      format(value) + (tree.samplingInterval ? ` ±${format(errorOf(value, tree.samplingInterval))}` : ""),
      formatShare(value / rootTotal),
    ];
  const baseline = sum(tree.baseline[column]);
  return [
    formatShare(baseline / rootTotal),
    formatShare(value / rootTotal),
    isSamplingNoise(baseline, value, tree.samplingInterval)
      ? "within the error"
      : formatChange((value - baseline) / rootTotal),
  ];
}

/** Detects a long press, because iOS sends no `contextmenu` event. Scrolling cancels the press. */
function useLongPress(action: (event: PointerEvent) => void): DOMAttributes<HTMLDivElement> {
  const press = useRef<{ cancel?: () => void; hasFired?: boolean }>({}).current;
  const cancel = (): void => press.cancel?.();
  useEffect(() => cancel, []);
  return {
    onPointerDown(event) {
      cancel();
      press.hasFired = false;
      if (event.pointerType !== "touch") return;
      press.cancel = after(LONG_PRESS_MS, () => {
        press.hasFired = true;
        action(event);
      });
    },
    onPointerUp: cancel,
    onPointerCancel: cancel,
    onTouchEnd(event) {
      // Lifting the finger would otherwise count as a click.
      if (press.hasFired && event.cancelable) event.preventDefault();
    },
  };
}
