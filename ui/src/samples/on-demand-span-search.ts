import { onDemand } from "../controls/on-demand.tsx";

export const SpanSearch = onDemand(async () => (await import("./span-search.tsx")).SpanSearch);
