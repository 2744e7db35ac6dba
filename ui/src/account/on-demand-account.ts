import { onDemand } from "../controls/on-demand.tsx";

export const Account = onDemand(async () => (await import("./account.tsx")).Account);
export const NoAccess = onDemand(async () => (await import("./account.tsx")).NoAccess);
