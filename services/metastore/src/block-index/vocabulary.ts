import { INDEX_BYTES, fillTemplate, type LabelTemplate, type OpaqueDataset } from "@hearth/block";
import { DataLossError } from "@hearth/errors";
import { labelValue, type Labels } from "@hearth/labels";
import { DigestSum, ELEMENT, ElementHash, type HashWords } from "../encoding/state-digest.ts";

/**
 * The tenant, service and label sets of a dataset. The same combination typically recurs in many
 * blocks.
 */
export interface DatasetKind {
  readonly tenant: string;
  readonly service: string;
  readonly labelSets: readonly Labels[];
}

/**
 * The raw contents of a vocabulary, in which entries refer to each other by index. A label set is a
 * list of string indexes, alternating between names and values. A dataset kind is a list that holds
 * the string indexes of its tenant and service, followed by the indexes of its label sets.
 */
export interface VocabularyEntries {
  readonly strings: readonly string[];
  readonly labelSets: readonly (readonly number[])[];
  readonly kinds: readonly (readonly number[])[];
}

/** The number of entries in each of a vocabulary's tables at one point in time. */
export interface VocabularyExtent {
  readonly stringCount: number;
  readonly labelSetCount: number;
  readonly kindCount: number;
}

/** What a vocabulary holds for one service of a tenant. Sizes are estimates of memory. */
export interface ServiceNames {
  readonly kinds: number[];
  readonly profileTypes: Set<string>;
  /** The size of the service's name and its label sets. */
  nameBytes: number;
  /** The size of its kinds, each of which lists some of the label sets. */
  listBytes: number;
}

/** What a vocabulary holds for one tenant. */
export interface TenantNames {
  readonly services: Map<string, ServiceNames>;
  sizeBytes: number;
}

/**
 * Interns the strings, label sets and dataset kinds used by the blocks in a partition.
 *
 * New segments arrive twice a second and repeat the same tenants, services and profile types. To
 * save memory, each combination of tenant, service and label sets is stored only once. We call such
 * a combination a *kind*, and datasets refer to their kind by number.
 *
 * A vocabulary is append-only for the lifetime of its partition, so it can safely be read for a
 * snapshot while blocks are being added.
 */
export class Vocabulary {
  readonly #digest = new DigestSum();
  readonly #hash = new ElementHash();
  readonly #strings = new Interned<string>((value, number) =>
    this.#digest.add(this.#hash.begin(ELEMENT.string).word(number).text(value).end()),
  );
  /**
   * The interned label sets. Each is a list of indexes into `#strings`, alternating between label
   * names and values.
   */
  readonly #labelSets = new Interned<readonly number[]>((parts, number) =>
    this.#note(ELEMENT.labelSet, number, parts),
  );
  /**
   * The interned dataset kinds. Each kind is a list of numbers. The first two are the tenant and
   * the service, as indexes into `#strings`. The rest are indexes into `#labelSets`.
   */
  readonly #kinds = new Interned<readonly number[]>((parts, number) =>
    this.#note(ELEMENT.kind, number, parts),
  );
  /** The label that was last made with each string as its value. */
  readonly #labelsByValue = new Map<number, Labels[number]>();
  readonly #resolvedSets: Labels[] = [];
  readonly #resolvedKinds: DatasetKind[] = [];
  readonly #tenants = new Map<string, TenantNames>();
  /** A cache of the numbers of dataset kinds, keyed by template, tenant and service. */
  readonly #kindsByTemplate = new WeakMap<LabelTemplate, Map<string, Map<string, number>>>();

  /** A digest of all vocabulary entries and the numbers assigned to them. */
  get digest(): HashWords {
    return this.#digest;
  }

  get extent(): VocabularyExtent {
    return {
      stringCount: this.#strings.values.length,
      labelSetCount: this.#labelSets.values.length,
      kindCount: this.#kinds.values.length,
    };
  }

  namesOf(tenant: string): Readonly<TenantNames> | undefined {
    return this.#tenants.get(tenant);
  }

  stringNumber(value: string): number {
    return this.#strings.intern(value, value);
  }

  /**
   * Returns the string with the given number.
   *
   * @throws {DataLossError} if there is no such string.
   */
  string(number: number): string {
    return known(this.#strings.values[number]);
  }

  kindNumber(kind: DatasetKind): number {
    const alike = this.#tenants.get(kind.tenant)?.services.get(kind.service)?.kinds ?? [];
    // Fast path: we have usually seen this dataset kind before. Comparing it with the service's
    // known kinds is ten times cheaper than looking up each label.
    for (const number of alike) {
      const known = this.#resolvedKinds[number];
      if (known && haveSameLabels(known.labelSets, kind.labelSets)) return number;
    }
    const parts = [this.stringNumber(kind.tenant), this.stringNumber(kind.service)];
    for (const labels of kind.labelSets) parts.push(this.#labelSetNumber(labels));
    return this.#addKind(parts);
  }

  /** Like {@link kindNumber}, but looks at the labels only the first time. */
  templateKindNumber({ template, tenant, service }: OpaqueDataset): number {
    let tenants = this.#kindsByTemplate.get(template);
    if (!tenants) this.#kindsByTemplate.set(template, (tenants = new Map()));
    let services = tenants.get(tenant);
    if (!services) tenants.set(tenant, (services = new Map()));
    let number = services.get(service);
    if (number === undefined) {
      number = this.kindNumber({ tenant, service, labelSets: fillTemplate(template, service) });
      services.set(this.kind(number).service, number);
    }
    return number;
  }

  /**
   * Returns the dataset kind with the given number.
   *
   * @throws {DataLossError} if there is no such kind.
   */
  kind(number: number): DatasetKind {
    return known(this.#resolvedKinds[number]);
  }

  #labelSetNumber(labels: Labels): number {
    const parts: number[] = [];
    for (const label of labels) parts.push(this.stringNumber(label.name), this.stringNumber(label.value));
    // An array that has grown keeps spare room, which its copy does not.
    return this.#addLabelSet(parts.slice());
  }

  #addLabelSet(parts: readonly number[]): number {
    const number = this.#labelSets.intern(parts.join(), parts);
    if (number === this.#resolvedSets.length) this.#resolvedSets.push(this.#resolveLabels(parts));
    return number;
  }

  #addKind(parts: readonly number[]): number {
    const number = this.#kinds.intern(parts.join(), parts);
    if (number < this.#resolvedKinds.length) return number;
    const kind = this.#resolveKind(parts);
    this.#resolvedKinds.push(kind);
    this.#noteService(kind, number);
    return number;
  }

  #note(type: number, number: number, parts: readonly number[]): void {
    this.#hash.begin(type).word(number).word(parts.length);
    for (const part of parts) this.#hash.word(part);
    this.#digest.add(this.#hash.end());
  }

  #noteService(kind: DatasetKind, number: number): void {
    const tenant = this.#tenants.get(kind.tenant) ?? { services: new Map(), sizeBytes: 0 };
    this.#tenants.set(kind.tenant, tenant);
    let service: ServiceNames | undefined = tenant.services.get(kind.service);
    let nameBytes = service ? 0 : INDEX_BYTES.service(kind.service);
    if (service) service.kinds.push(number);
    else service = { kinds: [number], profileTypes: new Set(), nameBytes: 0, listBytes: 0 };
    tenant.services.set(kind.service, service);
    for (const labels of kind.labelSets) {
      const type = labelValue(labels, "__profile_type__");
      if (!service.profileTypes.has(type)) nameBytes += INDEX_BYTES.profileType(type);
      service.profileTypes.add(type);
    }
    const listBytes = INDEX_BYTES.typeList(kind.labelSets.length);
    service.nameBytes += nameBytes;
    service.listBytes += listBytes;
    tenant.sizeBytes += nameBytes + listBytes;
  }

  #resolveLabels(parts: readonly number[]): Labels {
    return Array.from({ length: parts.length / 2 }, (_, i) => this.#label(parts[2 * i]!, parts[2 * i + 1]!));
  }

  /** Most labels of a set are those of its profile type, which many services have in common. */
  #label(nameNumber: number, valueNumber: number): Labels[number] {
    const name = this.string(nameNumber);
    const last = this.#labelsByValue.get(valueNumber);
    const label = last?.name === name ? last : { name, value: this.string(valueNumber) };
    this.#labelsByValue.set(valueNumber, label);
    return label;
  }

  #resolveKind(parts: readonly number[]): DatasetKind {
    return {
      tenant: known(this.#strings.values[parts[0] ?? -1]),
      service: known(this.#strings.values[parts[1] ?? -1]),
      labelSets: parts.slice(2).map((number) => known(this.#resolvedSets[number])),
    };
  }

  /**
   * Returns the entries that existed when `extent` was recorded. To rebuild a vocabulary from them,
   * restore the strings first, then the label sets, and finally the dataset kinds.
   */
  entries(extent: VocabularyExtent): VocabularyEntries {
    return {
      strings: this.#strings.values.slice(0, extent.stringCount),
      labelSets: this.#labelSets.values.slice(0, extent.labelSetCount),
      kinds: this.#kinds.values.slice(0, extent.kindCount),
    };
  }

  restoreString(value: string): void {
    this.stringNumber(value);
  }

  /**
   * Restores a label set from a snapshot.
   *
   * @throws {DataLossError} if the label set refers to an unknown string.
   */
  restoreLabelSet(parts: readonly number[]): void {
    if (parts.length % 2 !== 0) throw new DataLossError("a label set has a name without a value");
    this.#addLabelSet(parts);
  }

  /**
   * Restores a dataset kind from a snapshot.
   *
   * @throws {DataLossError} if the kind refers to an unknown string or label set.
   */
  restoreKind(parts: readonly number[]): void {
    this.#addKind(parts);
  }
}

/** Distinct values, numbered in order of first use. */
class Interned<T> {
  readonly values: T[] = [];
  readonly #numbers = new Map<string, number>();
  readonly #onNew: (value: T, number: number) => void;

  constructor(onNew: (value: T, number: number) => void) {
    this.#onNew = onNew;
  }

  intern(key: string, value: T): number {
    const known = this.#numbers.get(key);
    if (known !== undefined) return known;
    const number = this.values.length;
    this.values.push(value);
    this.#numbers.set(key, number);
    this.#onNew(value, number);
    return number;
  }
}

function haveSameLabels(a: readonly Labels[], b: readonly Labels[]): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (!isSameSet(a[i]!, b[i]!)) return false;
  return true;
}

function isSameSet(a: Labels, b: Labels): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) {
    if (a[i]!.name !== b[i]!.name || a[i]!.value !== b[i]!.value) return false;
  }
  return true;
}

function known<T>(value: T | undefined): T {
  if (value === undefined) throw new DataLossError("a vocabulary number is out of range");
  return value;
}
