import { type BlockMeta, type Section, kindOfLevel } from "@hearth/block";
import { seededRandom } from "@hearth/runtime";
import { DAY_MS } from "@hearth/runtime/time-units";
import { block, CPU, dataset, labelsOf, START_MS, ulidAt } from "./blocks.ts";

export interface Fleet {
  readonly services: number;
  readonly days: number;
  /** The number of blocks that each tenant gets per day. */
  readonly blocksPerDay: number;
  /** The services are divided among this many tenants. */
  readonly tenants?: number;
  readonly renamesDaily?: boolean;
}

/** The profile types of Go's SDK. */
const TYPES = [
  ...["block", "mutex"].flatMap((name) => [
    `${name}:contentions:count:contentions:count`,
    `${name}:delay:nanoseconds:contentions:count`,
  ]),
  ...["alloc", "inuse"].flatMap((use) => [
    `memory:${use}_objects:count:space:bytes`,
    `memory:${use}_space:bytes:space:bytes`,
  ]),
  CPU,
  "process_cpu:samples:count:cpu:nanoseconds",
];
const SECTIONS = ["series", "profiles", "names", "samples", "symbols", "subsamples", "retained"] as const;
const SECTION_BYTES = 20_000;
const DATASET_BYTES = SECTIONS.length * SECTION_BYTES;

/** Yields the fully compacted blocks of services that have ten profile types each, oldest first. */
export function* fleetBlocks({
  services,
  days,
  blocksPerDay,
  tenants = 1,
  renamesDaily,
}: Fleet): Generator<BlockMeta> {
  const random = seededRandom(1);
  const spanMs = Math.floor(DAY_MS / blocksPerDay);
  for (let day = 0; day < days; day++) {
    const all = Array.from({ length: services }, (_, n) => {
      const service = `service-${n}-${renamesDaily ? day : 0}`;
      const offset = Math.floor(n / tenants) * DATASET_BYTES;
      const labelSets = TYPES.map((type) => labelsOf(service, type));
      return dataset({
        tenant: `tenant-${n % tenants}`,
        service,
        labelSets,
        offset,
        sizeBytes: DATASET_BYTES,
        sections: sectionsAt(offset),
      });
    });
    for (let n = 0; n < blocksPerDay; n++) {
      const minTimeMs = START_MS + day * DAY_MS + n * spanMs;
      for (const [tenant, own] of Map.groupBy(all, (each) => each.tenant)) {
        const datasets = own.map((each) => ({ ...each, minTimeMs, maxTimeMs: minTimeMs + spanMs - 1 }));
        yield block(ulidAt(minTimeMs, random), {
          tenant,
          kind: kindOfLevel(3),
          datasets,
          sizeBytes: own.length * DATASET_BYTES,
        });
      }
    }
  }
}

function sectionsAt(offset: number): Section[] {
  const sizes = { sizeBytes: SECTION_BYTES, rawSizeBytes: 3 * SECTION_BYTES };
  return SECTIONS.map((kind, n) => ({
    kind,
    offset: offset + n * SECTION_BYTES,
    ...sizes,
    crc: 7,
    codec: "zstd",
  }));
}
