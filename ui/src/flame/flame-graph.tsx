import type { Format } from "@hearth/reports/text/numbers";
import type { VNode } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";

import { useMediaQuery, useSize } from "../browser/layout.ts";
import { useStore } from "../browser/store.ts";
import { FlameControls, type FrameActions } from "./flame-controls.tsx";
import { isOther, nameOf, ROOT, type FrameTree } from "./frame-tree.ts";
import { layOut, widestBar } from "./layout.ts";
import { usePalette } from "./origin-swatch.tsx";
import { FONT, paint } from "./paint.ts";
import {
  barTopPx,
  FunctionStyles,
  hoveredInList,
  sceneHeightPx,
  visibleScenes,
  type Scene,
} from "./scene.ts";
import { useSearchTest } from "./use-search-test.ts";

import "./flame-graph.css";

const TITLES = { profile: "Flame graph", callers: "Callers", callees: "Callees" } as const;
/** A bar counts as in view if this many rows fit below its top, so that its callees show too. */
const CONTEXT_ROWS = 4;

/** The layout width of a hidden graph, which measures 0 pixels but can still be exported. */
const HIDDEN_WIDTH_PX = 1200;

interface SceneInputs extends Pick<Scene, "rootLabel" | "rootTotal"> {
  readonly tree: FrameTree;
  readonly kind: "profile" | "callers" | "callees";
  /** The frame that the user has zoomed in on, or `ROOT`. */
  readonly focus: number;
  readonly search: string;
  /** The functions that explain a change, the most important first. They are never folded. */
  readonly causes: readonly string[];
}

/** The canvas moves in steps of this many lines, so that most scroll events need no repaint. */
const LINE_STEP = 8;

export interface FlameGraphProps extends SceneInputs, FrameActions {
  readonly format: Format;
  /**
   * Whether a chain of frames with nearly the same width is drawn as one bar. Turning this off
   * forgets which chains the user has unfolded.
   */
  readonly isFolded: boolean;
  /**
   * Called when the user clicks an `other` bar, which stands for frames that the server left out.
   * `parent` is the parent of those frames.
   */
  readonly onLoadMore: (parent: number) => void;
}

export function FlameGraph(props: FlameGraphProps): VNode {
  const { tree, focus, onFocus } = props;
  const scroller = useRef<HTMLDivElement>(null);
  const size = useSize(scroller);
  const [scrollTopPx, setScrollTopPx] = useState(0);
  const [unfolded, setUnfolded] = useState<ReadonlySet<string>>(new Set());
  const scene = useScene(props, size.width, unfolded);
  useLayoutEffect(() => {
    if (!props.isFolded && unfolded.size > 0) setUnfolded(new Set());
  }, [props.isFolded]);

  useLayoutEffect(() => {
    // The focused bar is placed so that most of the pane shows its descendants.
    const top = barTopPx(scene, scene.layout.focusBar) - size.height * (scene.growsUp ? 0.6 : 0.4);
    scroller.current?.scrollTo({ top });
  }, [tree.names, props.isFolded, focus, size.width > 0]);

  useLayoutEffect(() => {
    // The graphs of callers and callees stay at the function that the user has chosen.
    if (props.kind !== "profile") return;
    const bar = wantedBar(scene, focus === ROOT ? props.causes : []);
    if (bar === undefined || !scroller.current) return;
    const offsetPx = barTopPx(scene, bar) - scroller.current.scrollTop;
    if (offsetPx < 0 || offsetPx + CONTEXT_ROWS * scene.rowHeightPx > size.height)
      scroller.current.scrollBy({ top: offsetPx - size.height / 2 });
  }, [tree.names, props.isFolded, scene.isMatch, props.causes, focus === ROOT, size.height]);

  const activate = (bar: number): void => {
    const frame = scene.layout.first[bar]!;
    const chain = Array.from(
      tree.name.subarray(frame, scene.layout.last[bar]! + 1),
      (name) => tree.names[name]!,
    );
    if (chain.length > 1) setUnfolded(new Set([...unfolded, ...chain]));
    else if (isOther(tree, frame)) props.onLoadMore(tree.parent[frame]!);
    else onFocus(frame === focus ? tree.parent[frame]! : frame);
  };
  return (
    <div
      ref={scroller}
      class={`flame ${props.kind}`}
      onScroll={(event) => setScrollTopPx(event.currentTarget.scrollTop)}
    >
      {size.width > 0 && (
        <div
          class="flame-rows"
          style={{ height: `${sceneHeightPx(scene)}px`, "--row-height": `${scene.rowHeightPx}px` }}
        >
          <FlameCanvas scene={scene} scrollTopPx={scrollTopPx} heightPx={size.height} />
          <FlameControls {...props} title={TITLES[props.kind]} scene={scene} onActivate={activate} />
        </div>
      )}
    </div>
  );
}

/** Returns the widest search match, or else the widest bar of the first drawn name in `causes`. */
function wantedBar({ layout, isMatch }: Scene, causes: readonly string[]): number | undefined {
  if (isMatch) return widestBar(layout, isMatch);
  return causes
    .map((cause) => widestBar(layout, (name) => layout.tree.names[name] === cause))
    .find((bar) => bar !== undefined);
}

/** @param unfolded - the functions whose chains the user has unfolded. */
function useScene(inputs: SceneInputs, widthPx: number, unfolded: ReadonlySet<string>): Scene {
  const { tree, kind, focus, search, causes, rootLabel, rootTotal } = inputs;
  const palette = usePalette();
  const rowHeightPx = useMediaQuery("(pointer: coarse)") ? 26 : 20;
  const hoveredName = useStore(hoveredInList);
  const styles = useMemo(() => new FunctionStyles(tree, palette), [tree.names, palette]);
  const isMatch = useSearchTest(tree, search);
  const layout = useMemo(() => {
    const kept = new Set([...unfolded, ...causes]);
    const canFold = (frame: number): boolean =>
      !kept.has(nameOf(tree, frame)) && !isMatch?.(tree.name[frame]!);
    return layOut(tree, { widthPx: widthPx || HIDDEN_WIDTH_PX, focus, canFold });
  }, [tree, focus, widthPx, unfolded, causes, isMatch]);
  const scene = useMemo((): Scene => {
    const isHovered =
      hoveredName === undefined ? undefined : (name: number) => tree.names[name] === hoveredName;
    return {
      layout,
      styles,
      palette,
      rowHeightPx,
      growsUp: kind === "callers",
      rootLabel,
      rootTotal,
      isMatch,
      isHovered,
    };
  }, [layout, styles, rowHeightPx, rootLabel, rootTotal, isMatch, hoveredName]);
  useLayoutEffect(() => {
    visibleScenes.add(scene);
    return () => void visibleScenes.delete(scene);
  }, [scene]);
  return scene;
}

interface FlameCanvasProps {
  readonly scene: Scene;
  readonly scrollTopPx: number;
  readonly heightPx: number;
}

/** Paints only the rows in view. A canvas for thousands of rows would exceed browsers' limits. */
function FlameCanvas({ scene, scrollTopPx, heightPx }: FlameCanvasProps): VNode {
  const ref = useRef<HTMLCanvasElement>(null);
  const { rowHeightPx } = scene;
  const firstLine = Math.max(0, Math.floor(scrollTopPx / rowHeightPx / LINE_STEP) - 1) * LINE_STEP;
  const remainingLines = Math.max(0, sceneHeightPx(scene) / rowHeightPx - firstLine);
  const lineCount = Math.min(remainingLines, Math.ceil(heightPx / rowHeightPx) + 3 * LINE_STEP);
  const hasFont = useFont();
  useLayoutEffect(() => {
    if (ref.current) paint(ref.current, scene, { firstLine, lineCount, pixelRatio: devicePixelRatio });
  }, [scene, firstLine, lineCount, hasFont, devicePixelRatio]);
  const style = {
    top: `${firstLine * rowHeightPx}px`,
    width: `${scene.layout.widthPx}px`,
    height: `${lineCount * rowHeightPx}px`,
  };
  return <canvas ref={ref} style={style} />;
}

/**
 * Returns true once the graph's font has loaded or failed to load. The caller must then repaint,
 * because the browser does not redraw text on a canvas when a font arrives.
 */
function useFont(): boolean {
  const [isSettled, setSettled] = useState(() => document.fonts.check(FONT));
  useLayoutEffect(() => {
    const settle = (): void => setSettled(true);
    document.fonts.load(FONT).then(settle, settle);
  }, []);
  return isSettled;
}
