import { indexOutOfRange, malformed } from "./converted-export.ts";
import type { AttributeFilter, AttributeReader, TextAttribute } from "./attributes.ts";
import { namesService, NO_SERVICE, serviceOf, type ServiceCandidate } from "./service-identity.ts";

/**
 * The labels that a sample's own attributes contribute to its series. Instances are interned, so
 * they can be compared by identity.
 */
export interface SampleSeries {
  /** The attributes that become labels, sorted by key and without duplicate keys. */
  readonly attributes: readonly TextAttribute[];
  /**
   * The service that the sample's attributes name. It is used unless the resource names a service
   * in an attribute of higher precedence.
   */
  readonly service: ServiceCandidate;
}

const NO_ATTRIBUTES: SampleSeries = { attributes: [], service: NO_SERVICE };
const SERVICE_KEY = "service.name";
/** The eBPF profiler puts this before the pprof labels of a Go program. */
const PPROF_LABEL_PREFIX = "process.context.label.";

/**
 * Converts each sample's attribute indexes to a `SampleSeries`. Results are cached, because many
 * samples share the same few attribute sets.
 */
export class SampleAttributes {
  readonly #reader: AttributeReader;
  readonly #filter: AttributeFilter;
  readonly #threadNameOf: (name: string) => string;
  readonly #byIndexes = new Map<string, SampleSeries>();
  readonly #byContent = new Map<string, SampleSeries>();
  readonly #relevant = new Map<number, TextAttribute | null>();
  readonly #numbers = new Map<string, number>();

  /** @param threadNameOf - turns the name of a thread into the value of its label. */
  constructor(reader: AttributeReader, filter: AttributeFilter, threadNameOf: (name: string) => string) {
    this.#threadNameOf = threadNameOf;
    this.#reader = reader;
    this.#filter = filter;
  }

  /**
   * Returns the `SampleSeries` for a sample with the given attributes.
   *
   * @param indexes - the sample's indexes into the attribute table.
   * @throws {RejectedProfile} if an index is out of range.
   */
  seriesOf(indexes: Uint32Array): SampleSeries {
    // Build the cache key only from attributes that affect the result. Including attributes such as
    // `thread.id` would make nearly every cache key unique.
    let key = "";
    for (const index of indexes) if (this.#relevantAttribute(index)) key += `${index},`;
    if (key === "") return NO_ATTRIBUTES;
    const known = this.#byIndexes.get(key);
    if (known !== undefined) return known;
    const series = this.#resolve(indexes);
    this.#byIndexes.set(key, series);
    return series;
  }

  #resolve(indexes: Uint32Array): SampleSeries {
    const kept = new Map<string, string>();
    const attributes = [...indexes].flatMap((index) => this.#relevantAttribute(index) ?? []);
    for (const { key, value } of attributes)
      if (key !== SERVICE_KEY && !kept.has(key) && this.#filter.keeps(key)) kept.set(key, value);
    return this.#intern(kept, serviceOf(attributes));
  }

  /** Returns an attribute, or null if it affects neither the labels nor the service name. */
  #relevantAttribute(index: number): TextAttribute | null {
    const known = this.#relevant.get(index);
    if (known !== undefined) return known;
    const sent = this.#attribute(index);
    const key = sent.key.startsWith(PPROF_LABEL_PREFIX)
      ? sent.key.slice(PPROF_LABEL_PREFIX.length)
      : sent.key;
    const value = key === "thread.name" ? this.#threadNameOf(sent.value) : sent.value;
    const attribute = value !== "" && (this.#filter.keeps(key) || namesService(key)) ? { key, value } : null;
    this.#relevant.set(index, attribute);
    return attribute;
  }

  #attribute(index: number): TextAttribute {
    const attribute = this.#reader.tableEntry(index);
    if (attribute !== undefined) return attribute;
    if (index === 0) return { key: "", value: "" };
    const { attributeCount: count } = this.#reader;
    if (index >= count) throw indexOutOfRange("attribute", index, { table: "attribute_table", count });
    throw malformed(`attribute_table entry ${index} refers to a string that string_table does not have`);
  }

  #intern(kept: ReadonlyMap<string, string>, service: ServiceCandidate): SampleSeries {
    const attributes = Array.from(kept, ([key, value]) => ({ key, value })).sort((a, b) =>
      a.key < b.key ? -1 : 1,
    );
    const numbers = attributes.flatMap(({ key, value }) => [this.#number(key), this.#number(value)]);
    const content = [this.#number(service.name), service.rank, ...numbers].join();
    const known = this.#byContent.get(content);
    if (known !== undefined) return known;
    const series =
      attributes.length === 0 && service === NO_SERVICE ? NO_ATTRIBUTES : { attributes, service };
    this.#byContent.set(content, series);
    return series;
  }

  /**
   * Returns a unique number for each distinct string. We compare attribute sets by these numbers,
   * which stays cheap even when the strings are long.
   */
  #number(text: string): number {
    const known = this.#numbers.get(text);
    if (known !== undefined) return known;
    this.#numbers.set(text, this.#numbers.size);
    return this.#numbers.size - 1;
  }
}
