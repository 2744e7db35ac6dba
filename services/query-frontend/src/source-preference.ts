import type { Overlap } from "./merge/overlaps/find-overlaps.ts";

/**
 * Asks a query to count a program once if both an eBPF profiler and an SDK or the scraper have
 * recorded it. Only what the query selects is considered, so a filter for eBPF profiles shows all.
 */
export class SourcePreference {
  /** Maps each service whose eBPF profiles were left out to the service that replaced them. */
  readonly replaced = new Map<string, string>();
  /** This service keeps its eBPF profiles, unless a source with the same name has others. */
  readonly askedService: string;
  /** If present, it keeps the overlaps of each tenant, for later queries within the first one. */
  readonly overlaps: Map<string, Overlap[]> | undefined;

  constructor(askedService = "", { searchesOnce = false } = {}) {
    this.overlaps = searchesOnce ? new Map() : undefined;
    this.askedService = askedService;
  }
}
