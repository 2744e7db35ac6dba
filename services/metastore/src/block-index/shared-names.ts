/**
 * The names of services and profile types stay the same for months, so all partitions of an index
 * share them. They are stored in three layers: a profile type is a label set without the service's
 * name, services share lists of such types, and a kind gives a list a tenant and a service.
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
export interface DatasetKind {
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
  /** The kinds that use this list, by their key. */
  readonly kinds: Map<string, SharedKind>;
}

/** The memory of entries without their text, as measured with `npm run bench -- index-memory`. */
const BYTES = { type: 300, label: 80, list: 400, listed: 8, kind: 240 } as const;

/** The one object that stands for a kind in an index. `high` and `low` hash its names. */
export class SharedKind implements DatasetKind, Entry, HashWords {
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
      .begin(ELEMENT.kind)
      .text(key)
      .text(list.key)
      .end());
  }

  /** Builds the label sets anew, because they are several times as large as the kind. */
  get labelSets(): Labels[] {
    return fillTemplate({ sets: this.list.types.map(({ labels }) => labels) }, this.service);
  }

  get sizeBytes(): number {
    return BYTES.kind + Buffer.byteLength(this.key);
  }
}

/** The names of an index. Whoever asks for a kind must {@link retain} it right away. */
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

  kindOf(dataset: DatasetKind | OpaqueDataset): SharedKind {
    if ("template" in dataset) return this.kind(dataset, this.#listOf(dataset.template));
    const types = dataset.labelSets.map((labels) =>
      this.type(labels.map((label) => (label.value === dataset.service ? label.name : label))),
    );
    return this.kind(dataset, this.list(types));
  }

  kind({ tenant, service }: Omit<DatasetKind, "labelSets">, list: TypeList): SharedKind {
    const key = `${tenant} ${service}`;
    const known = list.kinds.get(key);
    if (known) return known;
    list.userCount++;
    return this.#add(list.kinds, new SharedKind(key, list));
  }

  list(types: readonly SharedType[]): TypeList {
    const key = keyOf(types.map((type) => type.key).join(""));
    const known = this.#lists.get(key);
    if (known) return known;
    for (const type of types) type.userCount++;
    const sizeBytes = BYTES.list + BYTES.listed * types.length;
    return this.#add(this.#lists, { key, sizeBytes, userCount: 0, types, kinds: new Map() });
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

  retain(kind: SharedKind): void {
    kind.userCount++;
  }

  release(kind: SharedKind): void {
    const { list } = kind;
    if (!this.#leave(list.kinds, kind) || !this.#leave(this.#lists, list)) return;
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
