import { buildSegment, type MergeSource } from "@hearth/block";
import { readBlockMeta } from "@hearth/block/testing";
import type { ExactColumn } from "@hearth/columns";
import { encodeProfileColumns, type ProfileColumns, ProfileMerger } from "@hearth/profile";
import { seededRandom, type Random } from "@hearth/runtime";
import { goCpuProfile } from "@hearth/testing";
import { preparePprof } from "../../services/distributor/src/prepare/pprof/prepare-pprof.ts";

export interface ProgramOptions {
  readonly service: string;
  readonly seed: number;
  /** Number of distinct stack traces. */
  readonly stacks: number;
  readonly pods: number;
  /**
   * The time between consecutive profiles, across all of the program's pods. Defaults to 15
   * seconds.
   */
  readonly intervalMs?: number;
}

/**
 * Simulates a program that is profiled repeatedly. Every profile draws from the same pool of stack
 * traces, a few of which are common while most are rare. The profiles therefore share symbols, like
 * real profiles of the same binary.
 */
export class Program {
  readonly service: string;
  /** One template profile per pod. Each template contains every stack trace in the pool. */
  readonly #all: readonly ProfileColumns[];
  readonly #random: Random;
  readonly #intervalMs: number;
  #profileCount = 0;

  constructor({ service, seed, stacks, pods, intervalMs = 15_000 }: ProgramOptions) {
    this.service = service;
    this.#intervalMs = intervalMs;
    this.#random = seededRandom(seed);
    const body = goCpuProfile({ samples: stacks, seed });
    this.#all = Array.from({ length: pods }, (_, pod) => prepared(body, service, `${service}-5d8f7-${pod}`));
  }

  /**
   * Generates the next profile and returns it as encoded columns. The profile has two sample types.
   *
   * @param samples - the number of stack traces in the profile.
   */
  profile(samples: number): Uint8Array {
    const number = this.#profileCount++;
    const { series, rows, symbols, samples: pool } = this.#all[number % this.#all.length]!;
    const chosen = this.#choose(rows.firstSample[1]!, samples);
    const counts = chosen.map(() => 1 + Math.floor(this.#random.next() * 12));
    const merger = new ProfileMerger();
    merger.add({
      series,
      symbols,
      rows: {
        ...rows,
        timeMs: rows.timeMs.map((time) => time + number * this.#intervalMs),
        profileId: Uint8Array.from([...this.#id(), ...this.#id()]),
        total: column([sum(counts), sum(counts) * 1e7]),
        firstSample: Uint32Array.of(0, samples, 2 * samples),
      },
      samples: {
        count: samples * 2,
        stacktrace: Uint32Array.from([...chosen, ...chosen], (at) => pool.stacktrace[at]!),
        value: column([...counts, ...counts.map((count) => count * 1e7)]),
        spanId: undefined,
        traceId: undefined,
      },
    });
    return encodeProfileColumns(merger.build());
  }

  #id(): Uint8Array {
    return this.#random.fill(new Uint8Array(16));
  }

  /** Picks `count` distinct random indexes below `poolSize`, with a bias towards low indexes. */
  #choose(poolSize: number, count: number): number[] {
    const chosen = new Set<number>();
    while (chosen.size < count) chosen.add(Math.floor(poolSize * this.#random.next() ** 2));
    return [...chosen];
  }
}

export interface SegmentsOptions {
  readonly programs: readonly Program[];
  readonly segments: number;
  /** The number of profiles that each program contributes to a segment. */
  readonly profiles: number;
  readonly samples: number;
}

/** Builds consecutive segments, as a segment writer would. */
export function segmentsOf({ programs, segments, profiles, samples }: SegmentsOptions): Uint8Array[] {
  return Array.from({ length: segments }, (_, index) => {
    const datasets = programs.map((program) => ({
      tenant: "anonymous",
      service: program.service,
      batches: Array.from({ length: profiles }, () => program.profile(samples)),
    }));
    return buildSegment({ id: segmentId(index), shard: 1, createdBy: "writer-0", datasets }).bytes;
  });
}

export function segmentId(index: number): string {
  return `01J2VJQPYDC160REPAD2VN${String(index).padStart(4, "0")}`;
}

/** Lets a merge read a block from memory. */
export function sourceOf(bytes: Uint8Array): MergeSource {
  const read = async (offset: number, length: number): Promise<Uint8Array> =>
    bytes.slice(offset, offset + length);
  return { meta: readBlockMeta(bytes), reader: { read } };
}

function prepared(body: Uint8Array, service: string, pod: string): ProfileColumns {
  const labels = { __name__: "process_cpu", service_name: service, pod, region: "eu-west-1" };
  const outcome = preparePprof({
    tenant: "anonymous",
    body,
    labels: Object.entries(labels).map(([name, value]) => ({ name, value })),
    nowNanos: 1_795_405_220_000_000_000n,
    limits: {
      labels: { maxLabelNamesPerSeries: 30, maxLabelNameLengthBytes: 1024, maxLabelValueLengthBytes: 2048 },
      disableLabelSanitization: true,
      maxSessionsPerSeries: 0,
      maxProfileSizeBytes: 0,
      maxProfileStacktraceSamples: 0,
      maxProfileStacktraceSampleLabels: 100,
      maxSampleLabelValues: 0,
      maxProfileStacktraceDepth: 1000,
      maxProfileSymbolValueLengthBytes: 65_535,
      rejectOlderThanMs: 0,
      rejectNewerThanMs: 0,
      renameWallCpu: true,
    },
  });
  if (outcome.type === "rejected") throw new Error(outcome.message);
  return outcome.services[0]!.profile;
}

function column(values: readonly number[]): ExactColumn {
  return { low: Float64Array.from(values), high: undefined };
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
