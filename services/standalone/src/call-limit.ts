import type { HearthSettings } from "./settings.ts";

/**
 * Returns the longest time that a call may take, over any port or within the process. It is only a
 * safety net: pushes and queries reach their own limits first, whose errors name their settings.
 */
export function maxCallMs({ server, distributor, queryFrontend }: HearthSettings): number {
  const { queryTimeoutMs, exactTimeoutMs } = queryFrontend;
  const usualMs = Math.max(server.httpWriteTimeoutMs, distributor.pushTimeoutMs, queryTimeoutMs);
  return usualMs + Math.max(usualMs, exactTimeoutMs);
}
