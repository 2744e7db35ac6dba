import type { Format } from "@hearth/reports/text/numbers";
import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { useSize } from "../browser/layout.ts";
import { FlameCanvas } from "./flame-canvas.tsx";
import { type FrameActions, FlameControls } from "./flame-controls.tsx";
import { isOther, ROOT } from "./frame-tree.ts";
import { widestBar } from "./layout.ts";
import { barTopPx, type Scene, sceneHeightPx } from "./scene.ts";
import { type SceneInputs, useScene } from "./use-scene.ts";
import "./flame-graph.css";

const TITLES = { profile: "Flame graph", callers: "Callers", callees: "Callees" } as const;
/** A bar counts as in view if this many rows fit below its top, so that its callees show too. */
const CONTEXT_ROWS = 4;

export interface FlameGraphProps extends SceneInputs, FrameActions {
  readonly format: Format;
  /** Turning this off forgets which chains the user has unfolded. */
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
  }, [tree.names, props.isFolded, props.search, props.causes, focus === ROOT, size.height]);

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
