import type { ComponentType } from "preact";

import type { View } from "../address/address.ts";

export interface ViewDefinition {
  readonly title: string;
  readonly component?: ComponentType;
  readonly usesTimeRange: boolean;
  /** Whether the view's panes scroll instead of the page, except on phones. */
  readonly fillsWindow: boolean;
}

export const VIEWS: Readonly<Record<View, ViewDefinition>> = {
  services: { title: "Services", usesTimeRange: true, fillsWindow: false },
  service: { title: "Service", usesTimeRange: true, fillsWindow: true },

  compare: { title: "Compare", usesTimeRange: true, fillsWindow: true },

  file: { title: "Open a file", usesTimeRange: false, fillsWindow: true },

  status: { title: "Server", usesTimeRange: false, fillsWindow: false },
};
