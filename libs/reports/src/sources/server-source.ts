import type { LabelTotalsReport, LineCosts, ProfileAnalysis, ProfileTypeUsage, Run } from "@hearth/analysis";
import { NotFoundError } from "@hearth/errors";
import { VERSION_LABELS } from "@hearth/labels/identity";
import { commonHeapId, isGauge } from "@hearth/labels/known-types";
import { AnalysisService, type SampleFilter } from "@hearth/proto/hearth/v1";
import { QuerierService } from "@hearth/proto/querier/v1";

import { describePeriod } from "../period.ts";
import { text, value, type Text } from "../report.ts";
import { inclusiveRangeFields, rangeFields, type Server } from "../server.ts";
import type { Params } from "../text/address.ts";
import { CPU_WAITING_NOTE, cpuCanIncludeWaiting } from "../text/cpu-waiting.ts";
import { EBPF_FILTER, OMITTED_EBPF } from "../text/ebpf.ts";
import { stacksCaption } from "../text/export-captions.ts";
import { equals, formatFilters, splitSelector, withoutBraces } from "../text/filters.ts";
import type { Format } from "../text/numbers.ts";
import {
  CPU_TYPE_ID,
  describeIdleThreads,
  isEquivalentType,
  disjointTypeIds,
  typeOfLevels,
  typeParam,
  type ProfileType,
} from "../text/profile-types.ts";
import type { TimeRange } from "../text/time-range.ts";
import { NoDataError, quote, suggest } from "./errors.ts";
import { breakdownsOf } from "./label-breakdowns.ts";
import { MAX_GRAPH_NODES, type LabelBreakdown, type ListOptions, type Source } from "./source.ts";
import { chooseType, reportedType } from "./type-names.ts";

export interface Selection {
  /** A service, a selector, or a service with matchers: `checkout{region="eu"}`. */
  readonly name: string;
  /** See `chooseType`. The default is CPU time, or else the most common type that there is. */
  readonly type?: string | undefined;
  readonly range: TimeRange;
  /** Whether a type that measures waiting includes the threads that wait for work. */
  readonly includeIdle?: boolean | undefined;
  /**
   * Whether a selector for several services also gets the types that measure the same, such as the
   * CPU time of Node.js beside that of Go. A full ID in `type` still means only that type.
   */
  readonly addsEquivalentTypes?: boolean | undefined;
}

interface SelectionFields {
  readonly profileTypeId: string;
  readonly labelSelector: string;
  readonly start: bigint;
  readonly end: bigint;
  readonly filter?: Pick<SampleFilter, "includeIdle" | "addedProfileTypeIds">;
}

/** The profiles that a selector finds on a server. */
export class ServerSource implements Source {
  readonly server: Server;
  readonly name: string;
  readonly selector: string;
  readonly range: TimeRange;
  readonly type: ProfileType;
  readonly usage: ProfileTypeUsage;
  /** True for a span or trace, whose cost is not divided by time. */
  readonly levelsAreTotals: boolean;
  readonly format: Format;
  readonly benchmarkOutputs = [];
  /** The usage of `type`, followed by those of the types that are added to it. */
  readonly #usages: readonly ProfileTypeUsage[];
  readonly #includeIdle: boolean;
  readonly #omitsEbpf: boolean;
  readonly #canIncludeWaiting: boolean;

  /** @throws {NoDataError} that suggests similar service names, if there are no such profiles. */
  static async open(server: Server, selection: Selection): Promise<ServerSource> {
    const { name, type, range, includeIdle = false } = selection;
    const request = { labelSelector: selectorFor(name), ...rangeFields(range), includeIdle };
    // This returns all types. The labels of CPU time tell which profiler has measured it.
    const totals = await server.analysis("getLabelTotals", {
      ...request,
      profileTypeId: CPU_TYPE_ID,
      maxValues: 1,
    });
    const usages = totals.profileTypes.filter(({ total }) => total > 0);
    const ids = disjointTypeIds(usages.map(({ profileTypeId }) => profileTypeId));
    if (ids.length === 0) throw await noProfiles(server, selection);
    await server.noteFilterMistakes(request.labelSelector, range);
    const id = type === undefined ? ids[0]! : chooseType(type, ids, quote(name));
    const others = ids.filter((each) => each !== id && type !== id && isEquivalentType(each, id));
    // The page of a service shows one type at a time, and means per instance don't add up.
    const isAdded =
      selection.addsEquivalentTypes && !splitSelector(request.labelSelector).service && !isGauge(id);
    for (const other of isAdded ? [] : others)
      server.api.warnings.add(
        `the profiles of the type ${other} are left out, because they cannot be added to ${id}`,
      );
    // The common ID of live heaps also selects those that are stored under other IDs.
    const isJoint = usages.some(({ profileTypeId }) => commonHeapId(profileTypeId) === id);
    const joint = isJoint
      ? await server.analysis("getLabelTotals", { ...request, profileTypeId: id })
      : undefined;
    const usage = (joint?.profileTypes ?? usages).find(({ profileTypeId }) => profileTypeId === id)!;
    const added = usages.filter(({ profileTypeId }) => isAdded && others.includes(profileTypeId));
    return new ServerSource(server, selection, [usage, ...added], totals);
  }

  private constructor(
    server: Server,
    { name, range, includeIdle = false }: Selection,
    usages: readonly ProfileTypeUsage[],
    { labels, omitsEbpf = false, levelsAreTotals = false }: LabelTotalsReport,
  ) {
    const sumOf = (key: "total" | "level" | "profileCount"): number =>
      usages.reduce((sum, each) => sum + each[key], 0);
    const usage = {
      ...usages[0]!,
      total: sumOf("total"),
      level: sumOf("level"),
      profileCount: sumOf("profileCount"),
    };
    this.#usages = usages;
    this.#includeIdle = includeIdle;
    this.server = server;
    this.name = name;
    this.selector = selectorFor(name);
    this.range = range;
    this.levelsAreTotals = levelsAreTotals;
    this.type = typeOfLevels(reportedType(usage.profileTypeId), this);
    this.#omitsEbpf = omitsEbpf && this.type.isCpu;
    this.#canIncludeWaiting = usage.profileTypeId === CPU_TYPE_ID && cpuCanIncludeWaiting(labels);
    this.usage = usage;
    this.format = (amount) => this.type.formatLevel((amount / usage.total) * usage.level);
  }

  get caption(): Text {
    const { type, usage } = this;
    const level = type.formatLevel(usage.level) + (type.isGauge ? " per instance" : "");
    const caption = this.describe(`: ${level}`);
    return this.#canIncludeWaiting
      ? text`${caption}${this.#omitsEbpf ? "" : "."} ${CPU_WAITING_NOTE}`
      : caption;
  }

  /** Names the selection and its time, with an optional amount in between. */
  describe(amount = ""): Text {
    const note = this.#omitsEbpf ? `. ${OMITTED_EBPF} The filter ${EBPF_FILTER} shows them.` : "";
    const idle = this.type.isWaiting ? `, ${describeIdleThreads(this.type, this.#includeIdle)}` : "";
    return text`${this.type.name} of ${value(this.name)}${idle}${amount}, ${describePeriod(this.range)}${note}`;
  }

  get jsonFields(): object {
    const { profileTypeId, total, level, profileCount } = this.usage;
    const { selector, range, type } = this;
    return { selector, ...range, profileTypeId, unit: type.unit, total, level, profileCount };
  }

  get gaps(): readonly string[] {
    return [...this.server.api.warnings];
  }

  /** The fields that select these profiles in a request to `AnalysisService`. */
  get fields(): SelectionFields {
    const addedProfileTypeIds = this.#usages.slice(1).map(({ profileTypeId }) => profileTypeId);
    const includeIdle = this.#includeIdle;
    return {
      profileTypeId: this.type.id,
      labelSelector: this.selector,
      ...rangeFields(this.range),
      ...((includeIdle || addedProfileTypeIds.length > 0) && {
        filter: { includeIdle, addedProfileTypeIds },
      }),
    };
  }

  analyze(options: ListOptions): Promise<ProfileAnalysis> {
    const maxNodes = options.functionName ? MAX_GRAPH_NODES : 0;
    return this.server.analysis("analyzeProfile", {
      ...this.fields,
      options: { ...options, omitGraph: true, maxNodes },
    });
  }

  lines(functionName: string): Promise<LineCosts> {
    return this.server.analysis("getLineCosts", { ...this.fields, functionName });
  }

  async labels(): Promise<LabelBreakdown[]> {
    const request = {
      labelSelector: this.selector,
      ...rangeFields(this.range),
      includeIdle: this.#includeIdle,
    };
    const types = this.#usages.map(async (usage) => {
      const { profileTypeId } = usage;
      return {
        usage,
        labels: (await this.server.analysis("getLabelTotals", { ...request, profileTypeId })).labels,
      };
    });
    return breakdownsOf(await Promise.all(types));
  }

  /** @throws {NoDataError} if no version label has this value. */
  async ofVersion(version: string): Promise<ServerSource> {
    const versions = (await this.labels())
      .filter(({ name }) => VERSION_LABELS.includes(name))
      .flatMap(({ name, values }) => values.map((each) => equals(name, each.value)));
    const found = versions.find((each) => each.value === version);
    if (!found) {
      const known = versions.map((each) => each.value);
      throw new NoDataError(`${quote(this.name)} has no version ${quote(version)}${suggest(version, known)}`);
    }
    const name = withMatchers(this.name, formatFilters([found]));
    return await ServerSource.open(this.server, { name, type: this.type.id, range: this.range });
  }

  /** Returns the stacks behind `analyze` as an uncompressed pprof file, and what it says about them. */
  export(): Promise<{ readonly file: Uint8Array; readonly caption: string }> {
    const { server, type, selector, range } = this;
    const caption = stacksCaption({ typeId: type.id, selector, ...range, includeIdle: this.#includeIdle });
    return server.api.call(AnalysisService.method.exportProfile, { ...this.fields, caption }, server.signal);
  }

  async shownRuns(): Promise<readonly Run[]> {
    return await runsOfPprof((await this.export()).file);
  }

  /** Returns the sum of the profiles, or of a part of them, as at most one `Run`. */
  async runs(selector = this.selector, range = this.range): Promise<readonly Run[]> {
    const { api, signal } = this.server;
    const request = { profileTypeID: this.type.id, labelSelector: selector, ...inclusiveRangeFields(range) };
    return await runsOfPprof(await api.download(QuerierService.method.selectMergeProfile, request, signal));
  }

  link(params: Params = {}): string | undefined {
    const { service, filters } = splitSelector(this.selector);
    const common = { type: typeParam(this.type.id), from: this.range.fromMs, to: this.range.toMs };
    const idle = this.#includeIdle ? "show" : "";
    if (service !== "")
      return this.server.link("service", { service, q: filters, ...common, idle, ...params });
    // The page of all services' functions cannot filter, so it would show other numbers.
    return filters === "" ? this.server.link("functions", common) : undefined;
  }
}

/** Reads a server's pprof file as a single `Run`, or none if it has no samples. */
export async function runsOfPprof(file: Uint8Array): Promise<readonly Run[]> {
  if (file.length === 0) return [];
  const { readFile } = await import("@hearth/formats/local-file");
  try {
    return (await readFile(new Blob([file]), { format: "pprof", isQueryResult: true })).profiles;
  } catch (error) {
    if (error instanceof NotFoundError) return [];
    throw error;
  }
}

/** Turns a name as in {@link Selection} into a label selector. */
export function selectorFor(name: string): string {
  const [service, matchers] = splitName(name);
  return `{${[service && formatFilters([equals("service_name", service)]), matchers].filter(Boolean).join(",")}}`;
}

/**
 * Returns the name, as in {@link Selection}, that means exactly this service. A sender may have
 * chosen one that would read as a flag or as matchers.
 */
export function nameOf(service: string): string {
  return /^(?:\w[\w./-]*)?$/u.test(service)
    ? service
    : `{${formatFilters([equals("service_name", service)])}}`;
}

/** Adds matchers, with or without braces, to a name as in {@link Selection}. */
export function withMatchers(name: string, more: string): string {
  const [service, matchers] = splitName(name);
  const all = [matchers, withoutBraces(more)].filter(Boolean);
  return all.length > 0 ? `${service}{${all.join(",")}}` : name;
}

function splitName(name: string): [service: string, matchers: string] {
  const [, service, matchers] = /^([^{]*)\{(.*)\}$/su.exec(name.trim()) ?? [];
  if (service !== undefined) return [service.trim(), matchers!.trim().replace(/,$/u, "")];
  return /[=~]\s*["']/u.test(name) ? ["", name] : [name, ""];
}

/** Explains why a selection is empty. */
export async function noProfiles(server: Server, { name, range }: Selection): Promise<NoDataError> {
  const { service } = splitSelector(selectorFor(name));
  const names = await server.serviceNames(range);
  const period = describePeriod(range);
  if (names.length === 0) return new NoDataError(`the server has no profiles from ${period}`);
  if (service === "" || names.includes(service)) {
    const [mistake] = await server.filterMistakes(selectorFor(name), range);
    return new NoDataError(`${quote(name)} has no samples${mistake ? `: ${mistake}` : ` from ${period}`}`);
  }
  return new NoDataError(
    `no service ${quote(service)} has profiles from ${period}${suggest(service, names)}`,
  );
}
