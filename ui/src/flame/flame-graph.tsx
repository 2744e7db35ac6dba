import type { Format } from "@hearth/wording/numbers";
import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { useSize } from "../browser/layout.ts";
import { FlameCanvas } from "./flame-canvas.tsx";
import { type FrameActions, FlameControls } from "./flame-controls.tsx";
import { isOther } from "./frame-tree.ts";
import { barTopPx, sceneHeightPx } from "./scene.ts";
import { type SceneInputs, useScene } from "./use-scene.ts";
import "./flame-graph.css";

const TITLES = { profile: "Flame graph", callers: "Callers", callees: "Callees" } as const;

export interface FlameGraphProps extends SceneInputs, FrameActions {
  readonly format: Format;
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
