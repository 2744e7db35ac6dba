import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from "@bufbuild/protobuf";
import { DomainError } from "@hearth/errors";
import { AnalysisService } from "@hearth/proto/hearth/v1";
import { QuerierService } from "@hearth/proto/querier/v1";

import { describePeriod } from "./period.ts";
import { formatAddress, type Params, type View } from "./text/address.ts";
import type { AnalysisResponses } from "./text/api.ts";
import type { EstimateWarning } from "./text/estimates.ts";
import {
  describeWithSuggestions,
  doubtfulFilters,
  findMistakes,
  type LabelLookup,
} from "./text/filter-mistakes.ts";
import { parseFilters, splitSelector, type Filter } from "./text/filters.ts";
import { disjointTypeIds } from "./text/profile-types.ts";
import type { TimeRange } from "./text/time-range.ts";

/** Calls the public API on behalf of one user. Failed calls reject with a `DomainError`. */
export interface ApiClient {
  call<Q extends DescMessage, R extends DescMessage>(
    method: DescMethodUnary<Q, R>,
    request: MessageInitShape<Q>,
    signal: AbortSignal,
  ): Promise<MessageShape<R>>;
  /** Like `call`, but it returns the response as binary protobuf. */
  download<Q extends DescMessage>(
    method: DescMethodUnary<Q>,
    request: MessageInitShape<Q>,
    signal: AbortSignal,
  ): Promise<Uint8Array>;
  /** The warnings of all responses so far. They usually mean that a result is incomplete. */
  readonly warnings: Set<string>;
  /** Sentences about filters that have no effect. The result is complete, unlike with a warning. */
  readonly filterNotes: Set<string>;
  /** Has an entry for each response so far that was estimated from a subset of the samples. */
  readonly estimates: EstimateWarning[];
  /** Whether further calls ask for exact results instead of allowing such estimates. */
  isExact: boolean;
  /** The tenant that the server has responded for. A token or a proxy may have chosen it. */
  readonly servedTenant?: string | undefined;
}

/** Where people find the UI. */
export interface UiLocation {
  readonly url: string;
  /** The tenant to put into links, or an empty string. */
  readonly tenant: string;
}

type AnalysisRequest<Method extends keyof AnalysisResponses> = MessageInitShape<
  (typeof AnalysisService.method)[Method]["input"]
>;

/** A server, as seen by one command or tool call. */
export class Server {
  readonly api: ApiClient;
  readonly signal: AbortSignal;
  readonly #site: UiLocation;
  /** A report may open the same selection for several periods, but one note is enough. */
  readonly #checkedFilters = new Set<string>();

  constructor(api: ApiClient, site: UiLocation, signal: AbortSignal) {
    this.api = api;
    this.signal = signal;
    this.#site = site;
  }

  /** Calls `AnalysisService`, and returns the response in the form that `@hearth/analysis` has. */
  async analysis<Method extends keyof AnalysisResponses>(
    name: Method,
    request: AnalysisRequest<Method>,
  ): Promise<AnalysisResponses[Method]> {
    const method: DescMethodUnary = AnalysisService.method[name];
    return plain(await this.api.call(method, request, this.signal)) as AnalysisResponses[Method];
  }

  /** Lists the distinct values of some labels, or of all labels if `labelNames` is empty. */
  async labelSets(
    selector: string,
    labelNames: string[],
    range: TimeRange,
  ): Promise<Record<string, string>[]> {
    const request = { matchers: [selector], labelNames, ...inclusiveRangeFields(range) };
    const { labelsSet } = await this.api.call(QuerierService.method.series, request, this.signal);
    return labelsSet.map(({ labels }) => Object.fromEntries(labels.map(({ name, value }) => [name, value])));
  }

  /** Returns the IDs of each service's profile types, the most common ones first. */
  async services(range: TimeRange, selector = "{}"): Promise<Map<string, string[]>> {
    const sets = await this.labelSets(selector, ["service_name", "__profile_type__"], range);
    if (sets.length > 0) await this.noteFilterMistakes(selector, range);
    const groups = Map.groupBy(sets, (labels) => labels["service_name"] ?? "");
    return new Map(
      Array.from(groups, ([name, own]) => [
        name,
        disjointTypeIds(own.flatMap((labels) => labels["__profile_type__"] ?? [])),
      ]),
    );
  }

  /** Returns only the names of the services, which are far smaller than {@link services}. */
  async serviceNames(range: TimeRange): Promise<string[]> {
    const request = { name: "service_name", ...inclusiveRangeFields(range) };
    return (await this.api.call(QuerierService.method.labelValues, request, this.signal)).names;
  }

  /** Says which labels or values of a selector without profiles are unknown. Names are quoted. */
  filterMistakes(selector: string, range: TimeRange): Promise<string[]> {
    const { service, filters } = splitSelector(selector);
    return this.#describeMistakes(service, doubtfulFilters(parseFilters(filters).filters, false), range);
  }

  /** Adds to `filterNotes` the unknown labels and values of a selector that has profiles. */
  async noteFilterMistakes(selector: string, range: TimeRange): Promise<void> {
    const { service, filters } = splitSelector(selector);
    const keyOf = (filter: Filter): string => JSON.stringify([service, filter]);
    const unchecked = doubtfulFilters(parseFilters(filters).filters, true).filter(
      (filter) => !this.#checkedFilters.has(keyOf(filter)),
    );
    for (const filter of unchecked) this.#checkedFilters.add(keyOf(filter));
    for (const note of await this.#describeMistakes(service, unchecked, range))
      this.api.filterNotes.add(note);
  }

  async #describeMistakes(service: string, filters: readonly Filter[], range: TimeRange): Promise<string[]> {
    const { labelNames, labelValues } = QuerierService.method;
    const scopeOf = (selector: string) => ({ matchers: [selector], ...inclusiveRangeFields(range) });
    const lookup: LabelLookup = {
      names: async (selector) => (await this.api.call(labelNames, scopeOf(selector), this.signal)).names,
      values: async (selector, name) =>
        (await this.api.call(labelValues, { ...scopeOf(selector), name }, this.signal)).names,
    };
    try {
      const mistakes = await findMistakes(service, filters, lookup);
      return mistakes.map((each) => describeWithSuggestions(each, `from ${describePeriod(range)}`));
    } catch (error) {
      // This is only advice, so it must not fail a query that has its result.
      if (error instanceof DomainError) return [];
      throw error;
    }
  }

  link(view: View, params: Params = {}): string {
    const { url } = this.#site;
    const tenant = this.api.servedTenant ?? this.#site.tenant;
    const exact = this.api.isExact ? 1 : "";
    return url.replace(/(?<!\/)\/+$/u, "") + formatAddress(view, { ...params, exact, tenant }).slice(1);
  }
}

/** Converts a range to the fields of a hearth.v1 request. */
export function rangeFields({ fromMs, toMs }: TimeRange): { start: bigint; end: bigint } {
  return { start: BigInt(fromMs), end: BigInt(toMs) };
}

/** Converts a range to the fields of a querier.v1 request, whose range includes its end. */
export function inclusiveRangeFields({ fromMs, toMs }: TimeRange): { start: bigint; end: bigint } {
  return rangeFields({ fromMs, toMs: toMs - 1 });
}

/** Turns a message into plain data. Its 64-bit integers are times, which fit into a number. */
function plain(value: unknown): unknown {
  if (typeof value === "bigint") return Number(value);
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== "object" || value === null) return value;
  const fields = Object.entries(value).filter(([name]) => !name.startsWith("$"));
  return Object.fromEntries(fields.map(([name, field]) => [name, plain(field)]));
}
