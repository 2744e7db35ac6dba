/**
 * The names of services and profile types stay the same for months, so all partitions of an index
 * share them. They are stored in three layers: a profile type is a label set without the service's
 * name, services share lists of such types, and a descriptor gives a list a tenant and a service.
 *
 * Each entry has a reference count (`userCount`), and is forgotten at 0. Its names never change, so
 * a query or snapshot that still holds an entry can go on reading it.
 */
import { hash } from "node:crypto";
import { fillTemplate, type LabelTemplate, type OpaqueDataset } from "@hearth/block";
import type { Labels } from "@hearth/labels";
import { ELEMENT, ElementHash, type HashWords } from "../encoding/state-digest.ts";

/**
 * The tenant, service and label sets of a dataset. The same combination typically recurs in many
 * blocks.
 */
export interface DatasetDescriptor {
  readonly tenant: string;
  readonly service: string;
  readonly labelSets: readonly Labels[];
}

export type TypeLabels = LabelTemplate["sets"][number];

interface Entry {
  /** Identifies the content, in the same way on every node. */
  readonly key: string;
  readonly sizeBytes: number;
  userCount: number;
}

export interface SharedType extends Entry {
  readonly id: string;
  readonly labels: TypeLabels;
}

export interface TypeList extends Entry {
  readonly types: readonly SharedType[];
  /** The descriptors that use this list, by their key. */
  readonly descriptors: Map<string, SharedDescriptor>;
}

/** The memory of entries without their text, as measured with `npm run bench -- index-memory`. */
const BYTES = { type: 300, label: 80, list: 400, listed: 8, descriptor: 240 } as const;

/** The one object that stands for a descriptor in an index. `high` and `low` hash its names. */
export class SharedDescriptor implements DatasetDescriptor, Entry, HashWords {
  readonly key: string;
  readonly tenant: string;
  readonly service: string;
  readonly list: TypeList;
  readonly high: number;
  readonly low: number;
  userCount = 0;

  constructor(key: string, list: TypeList) {
    this.key = key;
    // The names in a command are slices of one long string, which they would keep alive.
    this.tenant = key.slice(0, key.indexOf(" "));
    this.service = key.slice(this.tenant.length + 1);
    this.list = list;
    ({ high: this.high, low: this.low } = new ElementHash()
      .begin(ELEMENT.descriptor)
      .text(key)
      .text(list.key)
      .end());
  }

  /** Builds the label sets anew, because they are several times as large as the descriptor. */
  get labelSets(): Labels[] {
    return fillTemplate({ sets: this.list.types.map(({ labels }) => labels) }, this.service);
  }

  get sizeBytes(): number {
    return BYTES.descriptor + Buffer.byteLength(this.key);
  }
}

/** The names of an index. Whoever asks for a descriptor must {@link retain} it right away. */
export class SharedNames {
  readonly #types = new Map<string, SharedType>();
  readonly #lists = new Map<string, TypeList>();
  /** These two caches save computing keys for nearly all datasets. */
  readonly #lastTypeById = new Map<string, SharedType>();
  readonly #listsByTemplate = new WeakMap<LabelTemplate, TypeList>();
  #sizeBytes = 0;

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  descriptorOf(dataset: DatasetDescriptor | OpaqueDataset): SharedDescriptor {
    if ("template" in dataset) return this.descriptor(dataset, this.#listOf(dataset.template));
    const types = dataset.labelSets.map((labels) =>
      this.type(labels.map((label) => (label.value === dataset.service ? label.name : label))),
    );
    return this.descriptor(dataset, this.list(types));
  }

  descriptor({ tenant, service }: Omit<DatasetDescriptor, "labelSets">, list: TypeList): SharedDescriptor {
    const key = `${tenant} ${service}`;
    const known = list.descriptors.get(key);
    if (known) return known;
    list.userCount++;
    return this.#add(list.descriptors, new SharedDescriptor(key, list));
  }

  list(types: readonly SharedType[]): TypeList {
    const key = keyOf(types.map((type) => type.key).join(""));
    const known = this.#lists.get(key);
    if (known) return known;
    for (const type of types) type.userCount++;
    const sizeBytes = BYTES.list + BYTES.listed * types.length;
    return this.#add(this.#lists, { key, sizeBytes, userCount: 0, types, descriptors: new Map() });
  }

  type(labels: TypeLabels): SharedType {
    const id = typeIdOf(labels);
    const last = this.#lastTypeById.get(id);
    if (last && haveSameLabels(last.labels, labels)) return last;
    const text = typeText(labels);
    const key = keyOf(text);
    const sizeBytes = BYTES.type + BYTES.label * labels.length + Buffer.byteLength(text);
    const type = this.#types.get(key) ?? this.#add(this.#types, { key, sizeBytes, userCount: 0, id, labels });
    this.#lastTypeById.set(type.id, type);
    return type;
  }

  retain(descriptor: SharedDescriptor): void {
    descriptor.userCount++;
  }

  release(descriptor: SharedDescriptor): void {
    const { list } = descriptor;
    if (!this.#leave(list.descriptors, descriptor) || !this.#leave(this.#lists, list)) return;
    for (const type of list.types) if (this.#leave(this.#types, type)) this.#lastTypeById.delete(type.id);
  }

  #listOf(template: LabelTemplate): TypeList {
    const known = this.#listsByTemplate.get(template);
    if (known && known.userCount > 0) return known;
    const list = this.list(template.sets.map((labels) => this.type(labels)));
    this.#listsByTemplate.set(template, list);
    return list;
  }

  #add<T extends Entry>(table: Map<string, T>, entry: T): T {
    table.set(entry.key, entry);
    this.#sizeBytes += entry.sizeBytes;
    return entry;
  }

  /** Decrements an entry's reference count. Returns whether that removed the entry. */
  #leave(table: Map<string, Entry>, entry: Entry): boolean {
    if (--entry.userCount > 0) return false;
    this.#sizeBytes -= entry.sizeBytes;
    return table.delete(entry.key);
  }
}

/** Encodes one type's labels for `parseTemplate`. A null value stands for the service's name. */
export function typeText(labels: TypeLabels): string {
  const parts = labels.flatMap((label) =>
    typeof label === "string" ? [label, null] : [label.name, label.value],
  );
  return JSON.stringify([parts]);
}

/** Tenants choose the names, so the hash must withstand deliberate collisions. */
function keyOf(text: string): string {
  return hash("sha256", text, "base64");
}

function typeIdOf(labels: TypeLabels): string {
  for (const label of labels)
    if (typeof label !== "string" && label.name === "__profile_type__") return label.value;
  return "";
}

function haveSameLabels(a: TypeLabels, b: TypeLabels): boolean {
  if (a.length !== b.length) return false;
  return a.every((one, i) => {
    const other = b[i]!;
    if (typeof one === "string" || typeof other === "string") return one === other;
    return one.name === other.name && one.value === other.value;
  });
}
