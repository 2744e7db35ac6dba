import type { Scene } from "./scene.ts";

/** The scenes of the flame graphs on the page. Image exports draw these. */
export const visibleScenes = new Set<Scene>();
