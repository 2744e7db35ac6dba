import { hash } from "node:crypto";
import { create } from "@bufbuild/protobuf";
import { symbolize, type SymbolIndex } from "@hearth/elf";
import { ResourceExhaustedError } from "@hearth/errors";
import type { BuildLocation } from "@hearth/object-store";
import { SymbolizationUsageSchema, type SymbolizationUsage } from "@hearth/proto/hearth/query/v1";
import { deadline, mapAhead, throwIfAborted, type Clock } from "@hearth/runtime";
import type { Symbols } from "@hearth/symbols";
import type { IndexLocation } from "@hearth/tenant-store/debug-files";
import { unnamedBinaries, type Symbolizer, type Symbolization } from "../leaf/fetch/symbolizer.ts";
import { FRESH_MS, type IndexCatalog } from "./index-catalog.ts";
import { noteIndex } from "./symbolization-usage.ts";

export interface LeafSymbolizerSettings {
  /** The tenants that want names, with their limits on the unnamed locations of a dataset. */
  readonly maxLocations: ReadonlyMap<string, number>;
  /** When tenants were deleted. We ignore their earlier debug files, which may still exist. */
  readonly deletedMs: ReadonlyMap<string, number>;
  /** The longest wait for the bucket. After one such wait, the leaf stops asking. */
  readonly timeoutMs: number;
}

type Index = BuildLocation & IndexLocation;

/** A leaf waits this long for the indexes of files that were uploaded within `NEW_UPLOAD_MS`. */
const INDEXING_WAIT_MS = 1_000;
const NEW_UPLOAD_MS = 10_000;
const INDEXING_POLL_MS = 100;
const CONCURRENT_LOOKUPS = 16;
const WARNING_PREFIX = "some native frames show addresses";

/**
 * Names native frames for one leaf (a backend's share of a query) from the indexes of uploaded
 * debug files. It looks each binary up once, so all datasets get the same index.
 */
export class LeafSymbolizer implements Symbolizer {
  readonly warnings = new Set<string>();
  readonly #settings: LeafSymbolizerSettings;
  readonly #catalog: IndexCatalog;
  readonly #clock: Clock;
  readonly #buildIds = new Map<string, Promise<ReadonlySet<string> | undefined>>();
  readonly #indexes = new Map<string, Promise<Index | undefined>>();
  readonly #symbolizations = new Map<string, Promise<Symbolization | undefined>>();
  readonly #usage = create(SymbolizationUsageSchema);
  #waitUntilMs: number | undefined;
  #timeout: unknown;

  constructor(settings: LeafSymbolizerSettings, catalog: IndexCatalog, clock: Clock) {
    this.#settings = settings;
    this.#catalog = catalog;
    this.#clock = clock;
  }

  /** Undefined if the leaf had no frames to name. */
  get usage(): SymbolizationUsage | undefined {
    return this.#symbolizations.size > 0 ? this.#usage : undefined;
  }

  isEnabled(tenant: string): boolean {
    return this.#settings.maxLocations.has(tenant);
  }

  symbolizationFor(
    tenant: string,
    buildIds: readonly string[],
    signal: AbortSignal,
  ): Promise<Symbolization | undefined> {
    return once(this.#symbolizations, `${tenant}/${buildIds.join()}`, () =>
      this.#findSymbolization(tenant, buildIds, signal),
    );
  }

  reportFailure(error: unknown): void {
    const isLimit = error instanceof ResourceExhaustedError;
    this.#usage[isLimit ? "limitErrors" : "readErrors"]++;
    this.warnings.add(
      `${WARNING_PREFIX}: ${isLimit ? error.message : "their debug information cannot be read right now"}`,
    );
  }

  async #findSymbolization(
    tenant: string,
    buildIds: readonly string[],
    signal: AbortSignal,
  ): Promise<Symbolization | undefined> {
    const stored = await once(this.#buildIds, tenant, () =>
      this.#orWarn((stop) => this.#catalog.buildIds(tenant, stop), signal),
    );
    const lookUp = (buildId: string): Promise<Index | undefined> =>
      once(this.#indexes, `${tenant}/${buildId}`, () =>
        this.#orWarn((stop) => this.#findIndex({ tenant, buildId }, stop), signal),
      );
    const candidates = buildIds.filter((buildId) => stored?.has(buildId));
    const indexes = (await Array.fromAsync(mapAhead(candidates, CONCURRENT_LOOKUPS, lookUp))).filter(
      (each) => !!each,
    );
    const indexIds = new Map(indexes.map(({ buildId, id }) => [buildId, id]));
    for (const buildId of buildIds)
      noteIndex(this.#usage, `${tenant}/${buildId}`, indexIds.get(buildId) ?? "");
    if (indexes.length === 0) return undefined;
    const maxLocations = this.#settings.maxLocations.get(tenant) || Infinity;
    return {
      key: hash("sha256", indexes.map(({ id }) => id).join(), "base64url"),
      apply: (symbols, stop) =>
        this.#inTime((limited) => this.#apply(symbols, indexes, maxLocations, limited), stop),
    };
  }

  async #findIndex(location: BuildLocation, signal: AbortSignal): Promise<Index | undefined> {
    const build = { ...location, tenantDeletedMs: this.#settings.deletedMs.get(location.tenant) ?? 0 };
    const clock = this.#clock;
    let found = await this.#catalog.state(build, FRESH_MS, signal);
    if (found.state === "indexing") found = await this.#catalog.state(build, INDEXING_POLL_MS, signal);
    while (found.state === "indexing") {
      this.#waitUntilMs ??= clock.monotonicMs() + INDEXING_WAIT_MS;
      if (clock.monotonicMs() >= this.#waitUntilMs || clock.nowMs() - found.uploadedUnixMs > NEW_UPLOAD_MS) {
        this.warnings.add(`${WARNING_PREFIX}: their debug information is still being indexed`);
        return undefined;
      }
      await clock.sleep(INDEXING_POLL_MS, signal);
      found = await this.#catalog.state(build, INDEXING_POLL_MS, signal);
    }
    if (found.state === "failed")
      this.warnings.add(
        `${WARNING_PREFIX}: their debug information is unusable, and ListUnsymbolizedBinaries tells why`,
      );
    return found.state === "missing" || !found.index ? undefined : { ...location, ...found.index };
  }

  async #apply(
    symbols: Symbols,
    indexes: readonly Index[],
    maxLocations: number,
    signal: AbortSignal,
  ): Promise<Symbols> {
    const { firstLine } = symbols.locations;
    let count = 0;
    for (let location = 1; location + 1 < firstLine.length; location++)
      if (firstLine[location] === firstLine[location + 1]) count++;
    if (count > maxLocations) {
      throw new ResourceExhaustedError(
        `a service has more than ${maxLocations} of them in one block (-symbolizer.max-unresolved-locations)`,
      );
    }
    const startMs = this.#clock.monotonicMs();
    const open = async (index: Index) =>
      [index.buildId, await this.#catalog.open(index, this.#usage, signal)] as const;
    const opened = new Map(await Array.fromAsync(mapAhead(indexes, CONCURRENT_LOOKUPS, open)));
    const byMapping = new Map<number, SymbolIndex>();
    for (const [mapping, buildId] of unnamedBinaries(symbols))
      if (opened.has(buildId)) byMapping.set(mapping, opened.get(buildId)!);
    const named = await symbolize(symbols, byMapping);
    this.#usage.seconds += (this.#clock.monotonicMs() - startMs) / 1000;
    return named;
  }

  async #orWarn<T>(work: (stop: AbortSignal) => Promise<T>, signal: AbortSignal): Promise<T | undefined> {
    try {
      return await this.#inTime(work, signal);
    } catch (error) {
      throwIfAborted(signal);
      this.reportFailure(error);
      return undefined;
    }
  }

  async #inTime<T>(work: (stop: AbortSignal) => Promise<T>, signal: AbortSignal): Promise<T> {
    if (this.#timeout !== undefined) throw this.#timeout;
    using limit = deadline(this.#settings.timeoutMs, this.#clock, signal);
    try {
      return await work(limit.signal);
    } catch (error) {
      if (limit.signal.aborted && !signal.aborted) this.#timeout = error;
      throw error;
    }
  }
}

function once<T>(known: Map<string, T>, key: string, create: () => T): T {
  if (!known.has(key)) known.set(key, create());
  return known.get(key)!;
}
