import type { Rejection } from "@hearth/errors";
import { compareBytes, limitLabelValues, type Label, type Labels } from "@hearth/labels";
import { EBPF } from "@hearth/labels/identity";
import { senderOfScope, SENDERS, type Sender } from "@hearth/labels/senders";
import { seriesKey } from "@hearth/profile";
import type { OtlpAttribute, OtlpResource, OtlpScope } from "../export/otlp-export.ts";
import type { AttributeFilter, AttributeReader, TextAttribute } from "./attributes.ts";
import { RejectedProfile, type PrepareLabels } from "./converted-export.ts";
import type { SampleSeries } from "./sample-attributes.ts";
import { betterService, serviceOf, withVersion, type ServiceCandidate } from "./service-identity.ts";

export interface ScopeLabelOptions {
  readonly reader: AttributeReader;
  readonly filter: AttributeFilter;
  /** Attributes that apply to every resource. A resource's own attribute with the same key wins. */
  readonly defaultAttributes: readonly TextAttribute[];
  /** The maximum number of labels in a series, or 0 for no limit. */
  readonly maxLabelNamesPerSeries: number;
  readonly prepareLabels: PrepareLabels;
}

/** Result of applying the tenant's relabeling and validation rules to a label set. */
type Outcome =
  | { readonly type: "kept"; readonly labels: Labels }
  | { readonly type: "dropped" }
  | { readonly type: "rejected"; readonly rejection: Rejection };

/** The maximum number of attributes that become labels, even if the tenant has no limit. */
const MAX_ATTRIBUTES = 1024;

/**
 * Builds the label sets for the profiles in one resource and scope. If several attributes have the
 * same key, we use the first non-empty value, looking at the resource first, then the scope, and
 * then the sample.
 */
export class ScopeLabels {
  /** The resource and scope attributes that become labels, up to the limit per series. */
  readonly #attributes: ReadonlyMap<string, string>;
  /** The number of resource and scope attributes that did not fit into `#attributes`. */
  readonly #leftOutCount: number;
  readonly #service: ServiceCandidate;
  readonly #maxCount: number;
  readonly #prepareLabels: PrepareLabels;
  readonly #outcomes = new Map<string, Map<SampleSeries, Outcome>>();
  readonly #received = new Map<string, Labels>();
  readonly #ofOwnLabels = new Map<Labels, Outcome>();
  readonly #byContent = new Map<string, Labels>();
  /**
   * A hash of all attributes, including those that do not become labels. The hash lets us tell
   * resources apart even if they have the same labels.
   */
  readonly identity: Uint8Array;
  /** See `RowColumns.sender`. */
  readonly sender: number;
  /** The entry in the table of senders, if there is one. */
  readonly knownSender: Sender | undefined;
  /** Whether the eBPF profiler has made the profiles. */
  readonly isEbpf: boolean;
  #trimmedCount = 0;

  constructor({ resource, scope }: { resource: OtlpResource; scope: OtlpScope }, options: ScopeLabelOptions) {
    const { reader, filter, maxLabelNamesPerSeries } = options;
    const ofResource = withVersion([
      ...resolveAll(resource.attributes, reader),
      ...options.defaultAttributes,
    ]);
    const all = [...ofResource, ...resolveAll(scope.attributes, reader)];
    const kept = [...firstByKey(all.filter(({ key }) => filter.keeps(key)))];
    this.#maxCount = maxLabelNamesPerSeries === 0 ? Number.POSITIVE_INFINITY : maxLabelNamesPerSeries;
    this.#attributes = new Map(kept.slice(0, Math.min(this.#maxCount, MAX_ATTRIBUTES)));
    this.#leftOutCount = kept.length - this.#attributes.size;
    this.#service = serviceOf(ofResource);
    this.knownSender = senderOfScope(scope.name);
    this.isEbpf = this.knownSender === SENDERS.otelEbpf;
    this.#prepareLabels = options.prepareLabels;
    this.identity = reader.identityOf(all);
    this.sender = reader.senderOf(all);
  }

  /**
   * The number of attributes that were dropped to stay within the limit on labels per series. An
   * attribute counts once for each label set that it was dropped from.
   */
  get trimmedCount(): number {
    return this.#trimmedCount;
  }

  /** The service that the resource names. A sample may override it. */
  get serviceName(): string {
    return this.#service.name;
  }

  /**
   * Returns the sorted labels for a sample, after applying the tenant's rules. The labels that
   * describe the profile type are not included. Label sets are interned, so they can be compared by
   * identity.
   *
   * @param profileName - the value of the `__name__` label.
   * @returns `undefined` if the rules drop samples with these labels.
   * @throws {RejectedProfile} if the rules reject the label set as invalid.
   */
  labels(profileName: string, series: SampleSeries): Labels | undefined {
    let outcomes = this.#outcomes.get(profileName);
    if (outcomes === undefined) this.#outcomes.set(profileName, (outcomes = new Map()));
    let outcome = outcomes.get(series);
    if (outcome === undefined) {
      const { labels, trimmedCount } = this.#build(profileName, this.serviceOf(series), series.attributes);
      this.#trimmedCount += trimmedCount;
      outcomes.set(series, (outcome = this.#prepare(labels)));
    }
    return labelsOf(outcome);
  }

  /** Returns the name of the service that a sample belongs to, before relabeling. */
  serviceOf({ service }: SampleSeries): string {
    return betterService(service, this.#service).name;
  }

  /** Returns a sample's service, and its attributes that the resource and scope do not override. */
  ownLabels(series: SampleSeries): Label[] {
    const labels = [{ name: "service_name", value: this.serviceOf(series) }];
    for (const { key, value } of series.attributes)
      if (!this.#attributes.has(key)) labels.push({ name: key, value });
    return labels;
  }

  /** Returns the labels that all samples of a service share, before the tenant's rules. */
  receivedLabels(profileName: string, serviceName: string): Labels {
    const key = `${profileName.length} ${profileName}${serviceName}`;
    let labels = this.#received.get(key);
    if (labels === undefined)
      this.#received.set(key, (labels = this.#build(profileName, serviceName, []).labels));
    return labels;
  }

  /** Works like {@link labels}, for a label set that the caller has built. */
  prepared(labels: Labels): Labels | undefined {
    let outcome = this.#ofOwnLabels.get(labels);
    if (outcome === undefined) this.#ofOwnLabels.set(labels, (outcome = this.#prepare(labels)));
    return labelsOf(outcome);
  }

  #prepare(labels: Labels): Outcome {
    const prepared = this.#prepareLabels(labels);
    if (prepared === undefined) return { type: "dropped" };
    if ("reason" in prepared) return { type: "rejected", rejection: prepared };
    return { type: "kept", labels: this.#intern(prepared) };
  }

  #intern(labels: Labels): Labels {
    const content = seriesKey(labels);
    const known = this.#byContent.get(content);
    if (known !== undefined) return known;
    this.#byContent.set(content, labels);
    return labels;
  }

  #build(
    profileName: string,
    serviceName: string,
    attributes: readonly TextAttribute[],
  ): { labels: Labels; trimmedCount: number } {
    let trimmedCount = this.#leftOutCount;
    const values = new Map([
      ["__name__", profileName],
      ["service_name", serviceName],
      ["__otel__", "true"],
    ]);
    if (this.isEbpf) values.set(EBPF.name, EBPF.value);
    const add = (key: string, value: string): void => {
      if (this.isEbpf && key === EBPF.name) return;
      if (values.size < this.#maxCount || values.has(key)) values.set(key, value);
      else trimmedCount++;
    };
    // Add the sample's attributes first, so that they are kept if we reach the label limit. They
    // matter most, because they distinguish the series within a profile.
    for (const { key, value } of attributes) add(key, this.#attributes.get(key) ?? value);
    for (const [key, value] of this.#attributes) add(key, value);
    const labels: Label[] = [];
    for (const [name, value] of values) labels.push({ name, value });
    return { labels: labels.sort((a, b) => compareBytes(a.name, b.name)), trimmedCount };
  }
}

function labelsOf(outcome: Outcome): Labels | undefined {
  if (outcome.type === "rejected") throw new RejectedProfile(outcome.rejection);
  return outcome.type === "kept" ? outcome.labels : undefined;
}

/** Resolves the attributes, dropping any attribute that contains an invalid reference. */
function resolveAll(attributes: readonly OtlpAttribute[], reader: AttributeReader): TextAttribute[] {
  return attributes.flatMap((attribute) => reader.resolve(attribute) ?? []);
}

function firstByKey(attributes: readonly TextAttribute[]): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  for (const { key, value } of attributes) if (value !== "" && !values.has(key)) values.set(key, value);
  return values;
}

export interface LimitOptions {
  readonly scope: ScopeLabels;
  readonly profileName: string;
  readonly maxValues: number;
  /** Whether there are only the built-in relabeling rules, which ignore the labels of samples. */
  readonly hasOnlyBuiltInRules: boolean;
}

export interface LimitedSeries {
  /** The interned labels of each series. They are undefined if the tenant's rules drop it. */
  readonly labels: ReadonlyMap<SampleSeries, Labels | undefined>;
  /** The names of the labels that had too many values. */
  readonly names: readonly string[];
}

/**
 * Builds the labels of one profile's series, and limits the number of values of each label. A
 * tenant's relabeling rules must see the real values. Without such rules we limit first, which
 * leaves fewer sets to build.
 *
 * @param weights - the total value of each series.
 * @throws {RejectedProfile} if the tenant's rules reject a label set.
 */
export function limitSeries(
  weights: ReadonlyMap<SampleSeries, number>,
  options: LimitOptions,
): LimitedSeries {
  const { scope, profileName, maxValues, hasOnlyBuiltInRules } = options;
  const all = [...weights.keys()];
  const given = all.map((series) =>
    hasOnlyBuiltInRules ? scope.ownLabels(series) : (scope.labels(profileName, series) ?? []),
  );
  const { sets, names } = limitLabelValues(given, maxValues, () => [...weights.values()]);
  const merged = new Map<Labels, SampleSeries>();
  const labelsOf = (series: SampleSeries, index: number): Labels | undefined => {
    const set = sets[index]!;
    if (set === given[index]) return scope.labels(profileName, series);
    if (!hasOnlyBuiltInRules) return set;
    if (!merged.has(set))
      merged.set(set, { ...series, attributes: set.map(({ name, value }) => ({ key: name, value })) });
    return scope.labels(profileName, merged.get(set)!);
  };
  return { labels: new Map(all.map((series, index) => [series, labelsOf(series, index)])), names };
}
