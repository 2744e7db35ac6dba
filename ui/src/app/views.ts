import type { View } from "@hearth/reports/text/address";
import type { ComponentType } from "preact";

import { onDemand } from "../controls/on-demand.tsx";
import { ServicesView } from "../services/services-view.tsx";

export interface ViewDefinition {
  readonly title: string;
  readonly component: ComponentType;
  readonly usesTimeRange: boolean;
  /** If true, the view fits the window and each pane scrolls by itself. Ignored on phones. */
  readonly fillsWindow: boolean;
}

const ServiceView = onDemand(async () => (await import("../service/service-view.tsx")).ServiceView);
const CompareView = onDemand(async () => (await import("../compare/compare-view.tsx")).CompareView);
const FunctionsView = onDemand(async () => (await import("../functions/functions-view.tsx")).FunctionsView);
const FileView = onDemand(async () => (await import("../file/file-view.tsx")).FileView);
const ServerView = onDemand(async () => (await import("../server/server-view.tsx")).ServerView);

/**
 * Loads the views that most visits lead to, so that a click on a link does not wait for them. The
 * Server view is wanted during an outage, when its code can no longer be loaded.
 */
export function preloadCommonViews(): void {
  ServiceView.preload();
  CompareView.preload();
  ServerView.preload();
}

export const VIEWS: Readonly<Record<View, ViewDefinition>> = {
  services: { title: "Services", component: ServicesView, usesTimeRange: true, fillsWindow: false },
  service: { title: "Service", component: ServiceView, usesTimeRange: true, fillsWindow: true },
  functions: { title: "Functions", component: FunctionsView, usesTimeRange: true, fillsWindow: false },
  compare: { title: "Compare", component: CompareView, usesTimeRange: true, fillsWindow: true },
  file: { title: "Open a file", component: FileView, usesTimeRange: false, fillsWindow: true },
  status: { title: "Server", component: ServerView, usesTimeRange: false, fillsWindow: false },
};
