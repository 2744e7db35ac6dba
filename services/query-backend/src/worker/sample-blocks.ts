/*
 * Made-up profiles for warming up. V8 compiles a function when it first runs, and optimizes it only
 * after it has done some work, so these are about as large as a few real profiles. They are built
 * at run time, so that they always have the current format.
 */
import { BlockWriter, buildSegment, encodeBlockMeta, MemoryPartSink } from "@hearth/block";
import { fingerprint, storedLabels } from "@hearth/labels";
import { encodeProfileColumns, type ProfileColumns, ProfileMerger } from "@hearth/profile";
import { type Random, seededRandom } from "@hearth/runtime";
import { pickSymbols, StringInterner, type Symbols } from "@hearth/symbols";

/** What a query needs to know in order to find the sample's profiles. */
export const SAMPLE = {
  tenant: "warm-up",
  profileType: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
  startMs: 1_700_000_000_000,
  endMs: 1_700_003_600_000,
  /** The label that tells the series apart. Its values are numbers from 0. */
  label: "pod",
} as const;

/** A block in memory. */
export interface SampleBlock {
  /** The encoded metadata. */
  readonly meta: Uint8Array;
  readonly bytes: Uint8Array;
}

const SERVICE = "shop";
const POD_COUNT = 4;
const FUNCTION_COUNT = 1000;
const LOCATION_COUNT = 2000;
const STACK_COUNT = 4000;
const SAMPLES_PER_PROFILE = 300;
const LOG_PROFILES = 4;
const MERGED_PROFILES = 24;

/** Builds a compacted block and a segment. */
export function sampleBlocks(): SampleBlock[] {
  const random = seededRandom(1);
  const symbols = sampleSymbols(random);
  const profiles = Array.from({ length: MERGED_PROFILES + LOG_PROFILES }, (_, number) =>
    sampleProfile(number, symbols, random),
  );
  const { tenant } = SAMPLE;
  const origin = { shard: 1, createdBy: tenant };
  const sink = new MemoryPartSink();
  const writer = new BlockWriter({ ...origin, tenant, level: 2 }, sink);
  writer.addDataset(tenant, SERVICE, ProfileMerger.merge(profiles.slice(0, MERGED_PROFILES)));
  const merged = encodeBlockMeta(writer.finish("1".padStart(26, "0")));
  const batches = profiles.slice(MERGED_PROFILES).map((profile) => encodeProfileColumns(profile));
  const { meta, bytes } = buildSegment({
    ...origin,
    id: "2".padStart(26, "0"),
    datasets: [{ tenant, service: SERVICE, batches }],
  });
  return [
    { meta: merged, bytes: sink.build() },
    { meta, bytes },
  ];
}

/** Returns a column whose entry 0 is 0, as in all tables of symbols. */
function column(count: number, valueAt: (index: number) => number): Uint32Array {
  return new Uint32Array(count).map((_, index) => (index === 0 ? 0 : valueAt(index)));
}

function sampleSymbols(random: Random): Symbols {
  const below = (limit: number): number => Math.floor(random.next() * limit);
  const strings = new StringInterner();
  const names = column(FUNCTION_COUNT, (i) =>
    strings.internString(`example.com/shop/part${i % 40}.(*Handler).Serve${i}`),
  );
  const files = column(FUNCTION_COUNT, (i) => strings.internString(`shop/part${i % 40}/file${i % 7}.go`));
  const binary = column(2, () => strings.internString("/usr/bin/shop"));
  const zeros = new Uint32Array(2);
  return {
    strings: strings.build(),
    mappings: {
      startLow: zeros,
      startHigh: zeros,
      limitLow: zeros,
      limitHigh: zeros,
      offsetLow: zeros,
      offsetHigh: zeros,
      filename: binary,
      buildId: zeros,
      flags: new Uint8Array(2),
    },
    functions: { name: names, systemName: names, filename: files, startLine: new Int32Array(FUNCTION_COUNT) },
    locations: {
      mapping: column(LOCATION_COUNT, () => 1),
      addressLow: column(LOCATION_COUNT, (i) => 16 * i),
      addressHigh: new Uint32Array(LOCATION_COUNT),
      firstLine: column(LOCATION_COUNT + 1, (i) => i - 1),
      isFolded: new Uint8Array(LOCATION_COUNT),
    },
    lines: {
      functionIndex: new Uint32Array(LOCATION_COUNT - 1).map(() => 1 + below(FUNCTION_COUNT - 1)),
      line: new Int32Array(LOCATION_COUNT - 1).map(() => below(500)),
    },
    stacktraces: {
      parent: column(STACK_COUNT, (i) => i - 1 - below(i / 2)),
      location: column(STACK_COUNT, () => 1 + below(LOCATION_COUNT - 1)),
    },
  };
}

function sampleProfile(number: number, all: Symbols, random: Random): ProfileColumns {
  const drawn = Array.from(
    { length: SAMPLES_PER_PROFILE },
    () => 1 + Math.floor(random.next() * (STACK_COUNT - 1)),
  );
  const used = Uint32Array.from(new Set(drawn)).sort();
  const { symbols, remap } = pickSymbols(all, used);
  const values = Float64Array.from(used, () => 1e7 * Math.ceil(random.next() ** 4 * 50));
  const labels = storedLabels([
    { name: "__profile_type__", value: SAMPLE.profileType },
    { name: "service_name", value: SERVICE },
    { name: SAMPLE.label, value: String(number % POD_COUNT) },
  ]);
  return {
    series: [{ labels, fingerprint: fingerprint(labels) }],
    rows: {
      count: 1,
      series: new Uint32Array(1),
      timeMs: Float64Array.of(SAMPLE.startMs + (number + 1) * 60_000),
      timeRestNanos: new Uint32Array(1),
      profileId: random.fill(new Uint8Array(16)),
      total: { low: Float64Array.of(values.reduce((sum, value) => sum + value)), high: undefined },
      firstSample: Uint32Array.of(0, used.length),
      period: Float64Array.of(1e7),
      durationNanos: Float64Array.of(15e9),
    },
    samples: {
      count: used.length,
      stacktrace: used.map((stacktrace) => remap[stacktrace]!),
      value: { low: values, high: undefined },
      spanId: undefined,
      traceId: undefined,
    },
    symbols,
  };
}
