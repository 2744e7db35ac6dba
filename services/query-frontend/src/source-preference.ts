import type { Overlap } from "./merge/overlaps/find-overlaps.ts";

/**
 * Asks a query to count a program once if both an eBPF profiler and an SDK or the scraper have
 * recorded it, by leaving out the eBPF profiles. Only selected profiles can replace them, so a
 * query that selects nothing but eBPF profiles still shows all of them.
 */
export class SourcePreference {
  /** Maps each service whose eBPF profiles were left out to the service that replaced them. */
  readonly replaced = new Map<string, string>();
  /**
   * The service that the caller asked about. Its eBPF profiles are left out only in favor of
   * profiles with the same service name, because it would otherwise vanish from the result.
   */
  readonly askedService: string;
  /**
   * With `searchesOnce`, this caches which eBPF profiles of each tenant are duplicates. Later
   * queries reuse that, so they must not select more than the first query did.
   */
  readonly overlaps: Map<string, Overlap[]> | undefined;

  constructor(askedService = "", { searchesOnce = false } = {}) {
    this.overlaps = searchesOnce ? new Map() : undefined;
    this.askedService = askedService;
  }
}
