import { onDemand } from "../controls/on-demand.tsx";

export const SelectionExports = onDemand(
  async () => (await import("./selection-exports.tsx")).SelectionExports,
);
