import { Store, useStore } from "../browser/store.ts";
import { querier } from "./client.ts";

export interface ProfileStats {
  readonly hasProfiles: boolean;
  readonly oldestMs: number;
  readonly newestMs: number;
}

export const profileStats = new Store<ProfileStats | undefined>(undefined);

/** Returns the period for which the tenant has profiles, or undefined if it is not known. */
export function useProfileStats(): ProfileStats | undefined {
  return useStore(profileStats);
}

export async function fetchProfileStats(signal: AbortSignal): Promise<ProfileStats> {
  const stats = await querier("getProfileStats", {}, signal);
  return {
    hasProfiles: stats.dataIngested ?? false,
    oldestMs: Number(stats.oldestProfileTime ?? 0),
    newestMs: Number(stats.newestProfileTime ?? 0),
  };
}

/**
 * Updates {@link profileStats}, and returns whether the request succeeded. Errors are not thrown:
 * views work without the statistics, and if the server is failing, their own queries will say so.
 */
export async function loadProfileStats(signal: AbortSignal): Promise<boolean> {
  const stats = await fetchProfileStats(signal).catch(() => undefined);
  if (!signal.aborted) profileStats.set(stats);
  return stats !== undefined;
}
