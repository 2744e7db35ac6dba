import { onDemand } from "./on-demand.tsx";

export const FilterMenu = onDemand(async () => (await import("./filter-menu.tsx")).FilterMenu);
export const FilterError = onDemand(async () => (await import("./filter-menu.tsx")).FilterError);
