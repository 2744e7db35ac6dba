import { useLayoutEffect, useMemo } from "preact/hooks";

import { useMediaQuery } from "../browser/layout.ts";
import { useStore } from "../browser/store.ts";
import { type FrameTree, nameOf, searchTest } from "./frame-tree.ts";
import { FunctionStyles } from "./function-styles.ts";
import { layOut } from "./layout.ts";
import { usePalette } from "./origin-swatch.tsx";
import { hoveredInList } from "./pointed-function.ts";
import type { Scene } from "./scene.ts";
import { visibleScenes } from "./visible-scenes.ts";

/** The layout width of a hidden graph, which measures 0 pixels but can still be exported. */
const HIDDEN_WIDTH_PX = 1200;

export interface SceneInputs extends Pick<Scene, "rootLabel" | "rootTotal"> {
  readonly tree: FrameTree;
  readonly kind: "profile" | "callers" | "callees";
  readonly focus: number;
  readonly search: string;
  /** The functions that explain a change, the most important first. They are never folded. */
  readonly causes: readonly string[];
}

/** @param unfolded - the functions whose chains the user has unfolded. */
export function useScene(inputs: SceneInputs, widthPx: number, unfolded: ReadonlySet<string>): Scene {
  const { tree, kind, focus, search, causes, rootLabel, rootTotal } = inputs;
  const palette = usePalette();
  const rowHeightPx = useMediaQuery("(pointer: coarse)") ? 26 : 20;
  const hoveredName = useStore(hoveredInList);
  const styles = useMemo(() => new FunctionStyles(tree, palette), [tree.names, palette]);
  const isMatch = useMemo(() => searchTest(tree, search), [tree.names, search]);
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
