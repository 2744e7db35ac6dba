/** Builds the dataset of one service in a fleet, from the CPU profiles of an aging service. */
import { randomBytes } from "node:crypto";

import type { TimeSpan } from "@hearth/block";
import { parseProfileType } from "@hearth/labels";
import { EBPF } from "@hearth/labels/identity";
import { type ProfileColumns, ProfileMerger, type Series, seriesOf } from "@hearth/profile";
import type { Symbols } from "@hearth/symbols";
import { seededRandom } from "@hearth/runtime";

import { agedColumns } from "../system/aging/aged-columns.ts";
import { AgingService, INTERVAL_MS, PERIOD_NANOS } from "../system/aging/aging-service.ts";
import { CPU } from "../system/aging/ask.ts";
import { stringColumnOf, textsOf } from "../system/aging/next-release.ts";

const spanRandom = seededRandom(1);

export interface FleetService {
  readonly number: number;
  readonly name: string;
  /** Each pod keeps one core busy. */
  readonly pods: number;
}

const HEAP_TYPES = [
  "alloc_objects:count",
  "alloc_space:bytes",
  "inuse_objects:count",
  "inuse_space:bytes",
].map((type) => `memory:${type}:space:bytes`);
const CPU_TYPES = [CPU, "process_cpu:samples:count:cpu:nanoseconds"];
const HEAP_VALUE = 2 ** 20;
const SAMPLES_PER_SPAN = 3;

export interface ProfileShape {
  /** The share of CPU samples that have a span ID. */
  readonly spanShare: number;
  /** Whether an eBPF profiler duplicates the CPU profiles of every pod. */
  readonly hasEbpf: boolean;
}

export function fleetColumns(
  service: FleetService,
  { startMs, endMs }: TimeSpan,
  { spanShare, hasEbpf }: ProfileShape,
): ProfileColumns {
  const { number, name, pods } = service;
  const program = new AgingService({ pods, cores: 1, releaseHours: Infinity, startMs });
  const podNames = Array.from({ length: pods }, (_, slot) => `${name}-0-0-${1000 + slot}`);
  const heads = Array.from({ length: (pods * (endMs - startMs)) / INTERVAL_MS }, (_, i) => ({
    ...program.headOf(i),
    number: 100_000 * number + i,
    pod: podNames[i % pods]!,
  }));
  const cpu = agedColumns(program, heads);
  const seriesOfPods = (types: readonly string[], more = {}): Series[] =>
    types.flatMap((type) =>
      podNames.map((pod, slot) =>
        seriesOfPod(type, { service_name: name, pod, region: `region-${slot % 3}`, ...more }),
      ),
    );
  const symbols = withOwnCode(cpu.symbols, `app${number}`);
  const sdk = {
    ...withHeap(spanShare > 0 ? withSpans(cpu, spanShare) : cpu),
    series: seriesOfPods([...HEAP_TYPES, ...CPU_TYPES]),
    symbols,
  };
  if (!hasEbpf) return sdk;
  const rows = { ...cpu.rows, profileId: cpu.rows.profileId.map((byte) => byte ^ 0x55) };
  const series = seriesOfPods(CPU_TYPES, { [EBPF.name]: EBPF.value, "process.executable.name": name });
  const merger = new ProfileMerger();
  merger.add(sdk);
  // The profiler's samples are stored only as CPU time, and not as counts too.
  const isExcluded = new Uint8Array(rows.count).fill(1, rows.count / 2);
  merger.add({ ...cpu, rows, series, symbols }, { isExcluded, count: rows.count / 2 });
  return merger.build();
}

function seriesOfPod(typeId: string, own: Readonly<Record<string, string>>): Series {
  const { name: __name__, sampleType, sampleUnit, periodType, periodUnit } = parseProfileType(typeId);
  const labels = Object.entries({ __name__, namespace: "shop", version: "1.0", ...own });
  return seriesOf(
    labels.map(([name, value]) => ({ name, value })),
    {
      sampleType: { type: sampleType, unit: sampleUnit },
      periodType: { type: periodType, unit: periodUnit },
    },
    { renameWallCpu: false },
  );
}

/** A third of the packages are the service's own. The rest are libraries that all services use. */
function withOwnCode(symbols: Symbols, module: string): Symbols {
  const isOwn = (text: string): boolean => (/shop\/\w+\/\w+/u.exec(text)?.[0].length ?? 0) % 3 === 0;
  const texts = textsOf(symbols.strings).map((text) => (isOwn(text) ? text.replace("shop", module) : text));
  return { ...symbols, strings: stringColumnOf(texts) };
}

/** Samples of different spans are not added up, so each tick becomes a sample of its own. */
function withSpans(cpu: ProfileColumns, share: number): ProfileColumns {
  const { rows, samples } = cpu;
  const ticks = rows.total.low[0]! / PERIOD_NANOS;
  const count = rows.count * ticks;
  const half = count / 2;
  const [stacktrace, spans] = [new Uint32Array(count), new BigUint64Array(count)];
  for (let i = 0, at = 0; at < half; i++)
    for (let left = samples.value.low[i]!; left > 0; left -= PERIOD_NANOS)
      stacktrace[at++] = samples.stacktrace[i]!;
  const ids = new BigUint64Array(Math.ceil((ticks * share) / SAMPLES_PER_SPAN));
  for (let at = 0; at < half; at++) {
    if (at % ticks === 0) crypto.getRandomValues(ids);
    if (spanRandom.next() < share) spans[at] = ids[Math.floor(spanRandom.next() * ids.length)]!;
  }
  return {
    ...cpu,
    rows: { ...rows, firstSample: rows.firstSample.map((_, row) => row * ticks) },
    samples: {
      count,
      stacktrace: stacktrace.copyWithin(half, 0),
      value: { low: new Float64Array(count).fill(PERIOD_NANOS).fill(1, half), high: undefined },
      spanId: new Uint8Array(spans.copyWithin(half, 0).buffer),
      traceId: undefined,
    },
  };
}

/** Adds a heap profile for each CPU profile. It has its four rows, but only one sample. */
function withHeap({ series, rows, samples }: ProfileColumns): Pick<ProfileColumns, "rows" | "samples"> {
  const profileCount = rows.count / CPU_TYPES.length;
  const added = HEAP_TYPES.length * profileCount;
  const count = added + rows.count;
  const prepend = (value: number, column: ArrayLike<number>): Float64Array => {
    const longer = new Float64Array(added + column.length).fill(value, 0, added);
    longer.set(column, added);
    return longer;
  };
  const ids = randomBytes(16 * profileCount);
  return {
    rows: {
      count,
      series: new Uint32Array(count).map((_, row) => row / (rows.count / series.length)),
      timeMs: new Float64Array(count).map((_, row) => rows.timeMs[row % profileCount]!),
      timeRestNanos: new Uint32Array(count),
      profileId: new Uint8Array(Buffer.concat([...HEAP_TYPES.map(() => ids), rows.profileId])),
      total: { low: prepend(HEAP_VALUE, rows.total.low), high: undefined },
      period: prepend(HEAP_VALUE, rows.period),
      durationNanos: prepend(0, rows.durationNanos),
      firstSample: new Uint32Array(count + 1).map((_, row) =>
        row < added ? row : added + rows.firstSample[row - added]!,
      ),
    },
    samples: {
      count: added + samples.count,
      stacktrace: new Uint32Array(prepend(1, samples.stacktrace)),
      value: { low: prepend(HEAP_VALUE, samples.value.low), high: undefined },
      spanId: samples.spanId && new Uint8Array(Buffer.concat([new Uint8Array(8 * added), samples.spanId])),
      traceId: undefined,
    },
  };
}
