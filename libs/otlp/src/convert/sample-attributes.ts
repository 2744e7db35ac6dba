import { indexOutOfRange, RejectedProfile } from "./converted-export.ts";
import type { AttributeFilter } from "./attribute-policy.ts";
import type { AttributeReader, TextAttribute } from "./attribute-reader.ts";

/**
 * The labels that a sample's own attributes contribute to its series. Instances are interned, so
 * they can be compared by identity.
 */
export interface SampleSeries {
  /** The attributes that become labels, sorted by key and without duplicate keys. */
  readonly attributes: readonly TextAttribute[];
  /**
   * The sample's `service.name` attribute, which overrides the resource's service name. This is an
   * empty string if the sample has no such attribute.
   */
  readonly service: string;
}

const NO_ATTRIBUTES: SampleSeries = { attributes: [], service: "" };
const SERVICE_KEY = "service.name";

/**
 * Converts each sample's attribute indexes to a `SampleSeries`. Results are cached, because many
 * samples share the same few attribute sets.
 */
export class SampleAttributes {
  readonly #reader: AttributeReader;
  readonly #filter: AttributeFilter;
  readonly #byIndexes = new Map<string, SampleSeries>();
  readonly #byContent = new Map<string, SampleSeries>();
  readonly #numbers = new Map<string, number>();

  constructor(reader: AttributeReader, filter: AttributeFilter) {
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
    if (indexes.length === 0) return NO_ATTRIBUTES;
    const key = indexes.join();
    const known = this.#byIndexes.get(key);
    if (known !== undefined) return known;
    const series = this.#resolve(indexes);
    this.#byIndexes.set(key, series);
    return series;
  }

  #resolve(indexes: Uint32Array): SampleSeries {
    const kept = new Map<string, string>();
    let service = "";
    for (const index of indexes) {
      const { key, value } = this.#attribute(index);
      if (value === "") continue;
      if (key === SERVICE_KEY) service ||= value;
      else if (!kept.has(key) && this.#filter.keepsOfSample(key)) kept.set(key, value);
    }
    return this.#intern(kept, service);
  }

  #attribute(index: number): TextAttribute {
    const attribute = this.#reader.tableEntry(index);
    if (attribute !== undefined) return attribute;
    if (index === 0) return { key: "", value: "" };
    const { attributeCount: count } = this.#reader;
    if (index >= count) throw indexOutOfRange("attribute", index, { table: "attribute_table", count });
    throw new RejectedProfile(
      `attribute_table entry ${index} refers to a string that string_table does not have`,
    );
  }

  #intern(kept: ReadonlyMap<string, string>, service: string): SampleSeries {
    const attributes = Array.from(kept, ([key, value]) => ({ key, value })).sort((a, b) =>
      a.key < b.key ? -1 : 1,
    );
    const numbers = attributes.flatMap(({ key, value }) => [this.#number(key), this.#number(value)]);
    const content = [this.#number(service), ...numbers].join();
    const known = this.#byContent.get(content);
    if (known !== undefined) return known;
    const series = attributes.length === 0 && service === "" ? NO_ATTRIBUTES : { attributes, service };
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
