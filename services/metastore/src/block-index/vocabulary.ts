import { INDEX_BYTES } from "@hearth/block";
import { DataLossError } from "@hearth/errors";
import type { Stepwise } from "@hearth/runtime";
import type { SharedDescriptor, SharedNames } from "./shared-names.ts";
import { grown } from "@hearth/columns";

/**
 * Lists the names of one service. The sizes count towards its tenant's quota.
 */
export interface ServiceNames {
  readonly profileTypes: Set<string>;
  /** The size of the service's name and its label sets. */
  nameBytes: number;
  /** The size of its descriptors, each of which lists some of the label sets. */
  listBytes: number;
}

/** One tenant's entries in a vocabulary. */
export interface TenantNames {
  readonly services: Map<string, ServiceNames>;
  sizeBytes: number;
}

/**
 * The measured memory of an element of `#descriptors` and `#numbers`, and of the parts of
 * `#tenants`.
 */
const BYTES = { descriptor: 10, number: 40, service: 250, profileType: 25 } as const;

/**
 * Numbers the dataset descriptors (combinations of tenant, service and label sets) of a partition
 * (six hours of the block index), so that its block records can refer to them in a byte or two. The
 * numbers are private to this node: neither snapshots nor checksums of the state contain them.
 *
 * A vocabulary is append-only, so it can safely be read while blocks are being added.
 */
export class Vocabulary {
  readonly names: SharedNames;
  readonly #descriptors: SharedDescriptor[] = [];
  /** The inverse of `#descriptors`. It is only needed for adding blocks, and is built on demand. */
  #numbers: Map<SharedDescriptor, number> | undefined;
  /**
   * The names of the first `#countedDescriptors` descriptors, by tenant. They take `#countedBytes`
   * of memory.
   */
  readonly #tenants = new Map<string, TenantNames>();
  #countedDescriptors = 0;
  #countedBytes = 0;

  constructor(names: SharedNames) {
    this.names = names;
  }

  get descriptorCount(): number {
    return this.#descriptors.length;
  }

  /** The memory of this vocabulary, without the shared names. */
  get sizeBytes(): number {
    return (
      BYTES.descriptor * this.#descriptors.length +
      BYTES.number * (this.#numbers?.size ?? 0) +
      this.#countedBytes
    );
  }

  descriptorNumber(descriptor: SharedDescriptor): number {
    this.#numbers ??= new Map(this.#descriptors.map((each, number) => [each, number]));
    const number = this.#numbers.get(descriptor);
    if (number !== undefined) return number;
    this.names.retain(descriptor);
    this.#numbers.set(descriptor, this.#descriptors.length);
    return this.#descriptors.push(descriptor) - 1;
  }

  descriptor(number: number): SharedDescriptor {
    return known(this.#descriptors[number]);
  }

  /** Releases the shared names. Afterward, the vocabulary may only be read. */
  release(): void {
    for (const descriptor of this.#descriptors) this.names.release(descriptor);
  }

  /** Frees what only recent partitions need. It is built again if necessary. */
  dropLookups(): void {
    this.#numbers = undefined;
    this.#tenants.clear();
    this.#countedDescriptors = 0;
    this.#countedBytes = 0;
  }

  *namesOf(tenant: string): Stepwise<Readonly<TenantNames> | undefined> {
    while (this.#countedDescriptors < this.#descriptors.length) {
      this.#count(this.descriptor(this.#countedDescriptors++));
      yield;
    }
    return this.#tenants.get(tenant);
  }

  #count(descriptor: SharedDescriptor): void {
    const tenant = this.#tenants.get(descriptor.tenant) ?? { services: new Map(), sizeBytes: 0 };
    this.#tenants.set(descriptor.tenant, tenant);
    let service: ServiceNames | undefined = tenant.services.get(descriptor.service);
    let nameBytes = service ? 0 : INDEX_BYTES.service(descriptor.service);
    if (!service) this.#countedBytes += BYTES.service;
    service ??= { profileTypes: new Set(), nameBytes: 0, listBytes: 0 };
    tenant.services.set(descriptor.service, service);
    for (const { id } of descriptor.list.types) {
      if (service.profileTypes.has(id)) continue;
      service.profileTypes.add(id);
      nameBytes += INDEX_BYTES.profileType(id);
      this.#countedBytes += BYTES.profileType;
    }
    const listBytes = INDEX_BYTES.typeList(descriptor.list.types.length);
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

/**
 * How the datasets of one descriptor (same tenant, service and label sets) relate to a time range.
 */
export type DescriptorOverlap = "inside" | "outside" | "partly";

/**
 * The offsets of the statistics of one descriptor in `#numbers`. They lie side by side, since they
 * change together.
 */
const COUNT = 0;
const MIN_TIME = 1;
const MAX_TIME = 2;
const FIELDS = 3;

/**
 * Tracks how many datasets of each descriptor a partition contains, and the time range that they
 * span. The range includes both ends, and does not shrink while any dataset of the descriptor
 * remains.
 */
export class DescriptorStatistics {
  #numbers = new Float64Array(0);

  get sizeBytes(): number {
    return this.#numbers.byteLength;
  }

  add(descriptor: number, { minTimeMs, maxTimeMs }: { minTimeMs: number; maxTimeMs: number }): void {
    const at = descriptor * FIELDS;
    const numbers = (this.#numbers = grown(this.#numbers, at + FIELDS));
    const isFirst = numbers[at + COUNT]!++ === 0;
    if (isFirst || minTimeMs < numbers[at + MIN_TIME]!) numbers[at + MIN_TIME] = minTimeMs;
    if (isFirst || maxTimeMs > numbers[at + MAX_TIME]!) numbers[at + MAX_TIME] = maxTimeMs;
  }

  remove(descriptor: number): void {
    this.#numbers[descriptor * FIELDS + COUNT]!--;
  }

  /** Compares the time range of a descriptor's datasets with the half-open `range`. */
  overlap(
    descriptor: number,
    range: { readonly startMs: number; readonly endMs: number },
  ): DescriptorOverlap {
    const at = descriptor * FIELDS;
    if ((this.#numbers[at + COUNT] ?? 0) === 0) return "outside";
    const minTimeMs = this.#numbers[at + MIN_TIME]!;
    const maxTimeMs = this.#numbers[at + MAX_TIME]!;
    if (minTimeMs >= range.endMs || maxTimeMs < range.startMs) return "outside";
    return minTimeMs >= range.startMs && maxTimeMs < range.endMs ? "inside" : "partly";
  }
}
