/** Builds the dataset that compaction would make of some profiles of an {@link AgingService}. */
import { randomBytes } from "node:crypto";

import {
  type ProfileColumns,
  type RowColumns,
  type SampleColumns,
  type Series,
  seriesOf,
} from "@hearth/profile";
import { StringInterner, type Symbols } from "@hearth/symbols";

import {
  type AgingService,
  buildIdOf,
  functionOf,
  INTERVAL_MS,
  LINES_PER_FUNCTION,
  PERIOD_NANOS,
  type ProfileHeader,
  STACK_COUNT,
} from "./aging-service.ts";

export const SERVICE = "shop";

const CPU = { type: "cpu", unit: "nanoseconds" };
/** The two sample types of Go, in the order of their series, with the value of one sample. */
const TYPES = [
  { sampleType: CPU, unit: PERIOD_NANOS },
  { sampleType: { type: "samples", unit: "count" }, unit: 1 },
];
const HAS_FUNCTIONS = 1;

/** @param profiles - in order of time, and all of one release. */
export function agedColumns(service: AgingService, profiles: readonly ProfileHeader[]): ProfileColumns {
  const pods = [...Map.groupBy(profiles, ({ pod }) => pod)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, own]) => own);
  const stacks = new UsedStacks(service);
  const { samples, firstSample } = samplesOf(service, pods.flat(), stacks);
  return {
    series: TYPES.flatMap((type) => pods.map(([head]) => seriesOfPod(head!, type))),
    rows: { ...rowsOf(pods, service.samplesPerProfile), firstSample },
    samples,
    symbols: symbolsOf(stacks, profiles[0]!.release),
  };
}

/** Numbers the stacks that occur in a dataset, callers first. Entry 0 is the root. */
class UsedStacks {
  readonly parent = [0];
  /** The program's number for the location of each stack. */
  readonly location = [0];
  readonly #service: AgingService;
  readonly #numbers = new Uint32Array(STACK_COUNT);

  constructor(service: AgingService) {
    this.#service = service;
  }

  numberOf(stack: number): number {
    if (stack === 0 || this.#numbers[stack] !== 0) return this.#numbers[stack]!;
    this.parent.push(this.numberOf(this.#service.parent[stack]!));
    return (this.#numbers[stack] = this.location.push(this.#service.location[stack]!) - 1);
  }
}

function seriesOfPod(
  { pod, region, release }: ProfileHeader,
  { sampleType }: (typeof TYPES)[number],
): Series {
  const labels = { __name__: "process_cpu", service_name: SERVICE, pod, version: `1.${release}`, region };
  const list = Object.entries(labels).map(([name, value]) => ({ name, value }));
  return seriesOf(list, { sampleType, periodType: CPU }, { renameWallCpu: false });
}

function rowsOf(
  pods: readonly ProfileHeader[][],
  samplesPerProfile: number,
): Omit<RowColumns, "firstSample"> {
  const rows = TYPES.flatMap(({ unit }, type) =>
    pods.flatMap((heads, pod) =>
      heads.map(({ timeMs }) => ({ series: type * pods.length + pod, timeMs, unit })),
    ),
  );
  const ids = randomBytes((16 * rows.length) / TYPES.length);
  return {
    count: rows.length,
    series: Uint32Array.from(rows, ({ series }) => series),
    timeMs: Float64Array.from(rows, ({ timeMs }) => timeMs),
    timeRestNanos: new Uint32Array(rows.length),
    profileId: new Uint8Array(Buffer.concat(TYPES.map(() => ids))),
    total: { low: Float64Array.from(rows, ({ unit }) => samplesPerProfile * unit), high: undefined },
    period: new Float64Array(rows.length).fill(PERIOD_NANOS),
    durationNanos: new Float64Array(rows.length).fill(INTERVAL_MS * 1e6),
  };
}

function samplesOf(
  service: AgingService,
  heads: readonly ProfileHeader[],
  stacks: UsedStacks,
): { samples: SampleColumns; firstSample: Uint32Array } {
  const drawn = heads.map(({ number }) =>
    service
      .samplesOf(number)
      .map((stack) => stacks.numberOf(stack))
      .sort(),
  );
  const stacktrace = new Uint32Array(TYPES.length * heads.length * service.samplesPerProfile);
  const low = new Float64Array(stacktrace.length);
  const starts: number[] = [];
  let count = 0;
  for (const { unit } of TYPES) {
    for (const own of drawn) {
      starts.push(count);
      for (let i = 0; i < own.length; i++) {
        if (i === 0 || own[i] !== own[i - 1]) stacktrace[count++] = own[i]!;
        low[count - 1]! += unit;
      }
    }
  }
  const value = { low: low.subarray(0, count), high: undefined };
  return {
    samples: {
      count,
      stacktrace: stacktrace.subarray(0, count),
      value,
      spanId: undefined,
      traceId: undefined,
    },
    firstSample: Uint32Array.from([...starts, count]),
  };
}

/** Every location has one line and no address, and all lie in one mapping. */
function symbolsOf(stacks: UsedStacks, release: number): Symbols {
  const locations = numbered(stacks.location);
  const lines = locations.distinct.slice(1);
  const functions = numbered([0, ...lines.map((location) => Math.floor(location / LINES_PER_FUNCTION))]);
  const described = functions.distinct.map((number) =>
    number === 0 ? { name: "", file: "", line: 0 } : functionOf(number, release),
  );
  const strings = new StringInterner();
  const name = Uint32Array.from(described, (each) => strings.internString(each.name));
  const filename = Uint32Array.from(described, ({ file }) => strings.internString(file));
  const mappings = onlyMapping(strings, release);
  const functionIndex = functions.indexes.subarray(1);
  const zeros = new Uint32Array(locations.distinct.length);
  return {
    strings: strings.build(),
    mappings,
    functions: {
      name,
      systemName: name,
      filename,
      startLine: Int32Array.from(described, ({ line }) => line),
    },
    locations: {
      mapping: zeros.map((_, i) => Math.min(i, 1)),
      addressLow: zeros,
      addressHigh: zeros,
      isFolded: new Uint8Array(zeros.length),
      firstLine: Uint32Array.from({ length: zeros.length + 1 }, (_, i) => Math.max(0, i - 1)),
    },
    lines: {
      functionIndex,
      line: Int32Array.from(lines, (at, i) => described[functionIndex[i]!]!.line + (at % LINES_PER_FUNCTION)),
    },
    stacktraces: { parent: Uint32Array.from(stacks.parent), location: locations.indexes },
  };
}

function onlyMapping(strings: StringInterner, release: number): Symbols["mappings"] {
  const zeros = new Uint32Array(2);
  return {
    startLow: zeros,
    startHigh: zeros,
    limitLow: zeros,
    limitHigh: zeros,
    offsetLow: zeros,
    offsetHigh: zeros,
    filename: Uint32Array.of(0, strings.internString("/usr/bin/shop")),
    buildId: Uint32Array.of(0, strings.internString(buildIdOf(release))),
    flags: Uint8Array.of(0, HAS_FUNCTIONS),
  };
}

/**
 * Returns the distinct values in the order of their first use, and the index of each value in them.
 */
function numbered(values: readonly number[]): { distinct: number[]; indexes: Uint32Array } {
  const distinct = [...new Set(values)];
  const indexOf = new Map(distinct.map((value, index) => [value, index]));
  return { distinct, indexes: Uint32Array.from(values, (value) => indexOf.get(value)!) };
}
