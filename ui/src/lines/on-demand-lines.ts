import { onDemand } from "../controls/on-demand.tsx";

export const Lines = onDemand(async () => (await import("./lines.tsx")).Lines);
