import { INDEX_BYTES } from "@hearth/block";
import { DataLossError } from "@hearth/errors";
import type { Stepwise } from "@hearth/runtime";
import type { SharedKind, SharedNames } from "./shared-names.ts";

/**
 * Lists the names of one service. The sizes count towards its tenant's quota.
 */
export interface ServiceNames {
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

/** The measured memory of an element of `#kinds` and `#numbers`, and of the parts of `#tenants`. */
const BYTES = { kind: 10, number: 40, service: 250, profileType: 25 } as const;

/**
 * Numbers the dataset kinds (combinations of tenant, service and label sets) of a partition, so
 * that its records can refer to them in a byte or two. The numbers are private to this node:
 * neither snapshots nor digests contain them.
 *
 * A vocabulary is append-only, so it can safely be read while blocks are being added.
 */
export class Vocabulary {
  readonly names: SharedNames;
  readonly #kinds: SharedKind[] = [];
  /** The inverse of `#kinds`. It is only needed for adding blocks, and is built on demand. */
  #numbers: Map<SharedKind, number> | undefined;
  /**
   * The names of the first `#countedKinds` kinds, by tenant. They take `#countedBytes` of memory.
   */
  readonly #tenants = new Map<string, TenantNames>();
  #countedKinds = 0;
  #countedBytes = 0;

  constructor(names: SharedNames) {
    this.names = names;
  }

  get kindCount(): number {
    return this.#kinds.length;
  }

  /** The memory of this vocabulary, without the shared names. */
  get sizeBytes(): number {
    return BYTES.kind * this.#kinds.length + BYTES.number * (this.#numbers?.size ?? 0) + this.#countedBytes;
  }

  kindNumber(kind: SharedKind): number {
    this.#numbers ??= new Map(this.#kinds.map((each, number) => [each, number]));
    const number = this.#numbers.get(kind);
    if (number !== undefined) return number;
    this.names.retain(kind);
    this.#numbers.set(kind, this.#kinds.length);
    return this.#kinds.push(kind) - 1;
  }

  kind(number: number): SharedKind {
    return known(this.#kinds[number]);
  }

  /** Gives up the shared names. Afterward, the vocabulary may only be read. */
  release(): void {
    for (const kind of this.#kinds) this.names.release(kind);
  }

  /** Frees what only recent partitions need. It is built again if necessary. */
  dropLookups(): void {
    this.#numbers = undefined;
    this.#tenants.clear();
    this.#countedKinds = 0;
    this.#countedBytes = 0;
  }

  *namesOf(tenant: string): Stepwise<Readonly<TenantNames> | undefined> {
    while (this.#countedKinds < this.#kinds.length) {
      this.#count(this.kind(this.#countedKinds++));
      yield;
    }
    return this.#tenants.get(tenant);
  }

  #count(kind: SharedKind): void {
    const tenant = this.#tenants.get(kind.tenant) ?? { services: new Map(), sizeBytes: 0 };
    this.#tenants.set(kind.tenant, tenant);
    let service: ServiceNames | undefined = tenant.services.get(kind.service);
    let nameBytes = service ? 0 : INDEX_BYTES.service(kind.service);
    if (!service) this.#countedBytes += BYTES.service;
    service ??= { profileTypes: new Set(), nameBytes: 0, listBytes: 0 };
    tenant.services.set(kind.service, service);
    for (const { id } of kind.list.types) {
      if (service.profileTypes.has(id)) continue;
      service.profileTypes.add(id);
      nameBytes += INDEX_BYTES.profileType(id);
      this.#countedBytes += BYTES.profileType;
    }
    const listBytes = INDEX_BYTES.typeList(kind.list.types.length);
    service.nameBytes += nameBytes;
    service.listBytes += listBytes;
    tenant.sizeBytes += nameBytes + listBytes;
  }
}

/** @throws {DataLossError} if the lookup of a number has found nothing. */
export function known<T>(value: T | undefined): T {
  if (value === undefined) throw new DataLossError("a vocabulary number is out of range");
  return value;
}
