import type { ComponentType } from "preact";

import type { View } from "../address/address.ts";
import { CompareView } from "../compare/compare-view.tsx";
import { FileView } from "../file/file-view.tsx";
import { ServerView } from "../server/server-view.tsx";
import { ServiceView } from "../service/service-view.tsx";
import { ServicesView } from "../services/services-view.tsx";

export interface ViewDefinition {
  readonly title: string;
  readonly component: ComponentType;
  readonly usesTimeRange: boolean;
  /** If true, the view fits the window and each pane scrolls by itself. Ignored on phones. */
  readonly fillsWindow: boolean;
}

export const VIEWS: Readonly<Record<View, ViewDefinition>> = {
  services: { title: "Services", component: ServicesView, usesTimeRange: true, fillsWindow: false },
  service: { title: "Service", component: ServiceView, usesTimeRange: true, fillsWindow: true },
  compare: { title: "Compare", component: CompareView, usesTimeRange: true, fillsWindow: true },
  file: { title: "Open a file", component: FileView, usesTimeRange: false, fillsWindow: true },
  status: { title: "Server", component: ServerView, usesTimeRange: false, fillsWindow: false },
};
