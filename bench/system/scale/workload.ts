import { buildSegment, type BlockMeta, type DatasetMeta, type SectionKind } from "@hearth/block";
import { buildMergedSegment, readBlockMeta } from "@hearth/block/testing";
import { seededRandom, systemClock, UlidFactory } from "@hearth/runtime";

import { Program } from "../../support/program-segments.ts";
import { sum } from "../../support/statistics.ts";

export interface Service {
  readonly tenant: string;
  readonly name: string;
  readonly seriesCount: number;
}

/** The portion of a service's profiles that is routed to one shard. */
export interface Stream {
  readonly service: Service;
  readonly profilesPerSecond: number;
}

/** Describes the contents of a block, without the details of its format. */
export interface BlockSketch extends Pick<
  BlockMeta,
  "tenant" | "shard" | "kind" | "minTimeMs" | "maxTimeMs"
> {
  readonly datasets: readonly Pick<DatasetMeta, "tenant" | "service" | "rowCount">[];
}

export const START_MS = Date.UTC(2026, 0, 1);
export const PUSH_INTERVAL_SECONDS = 10;
const SERIES_PER_WRITER = 10_000;
const SERVICES_PER_WRITER = 5;
const TENANT_COUNT = 20;

/** Returns services whose sizes follow Zipf's law, largest first. */
export function servicesFor(writerCount: number): Service[] {
  const weights = Array.from({ length: writerCount * SERVICES_PER_WRITER }, (_, rank) => 1 / (rank + 10));
  const seriesPerWeight = (writerCount * SERIES_PER_WRITER) / sum(weights);
  return weights.map((weight, rank) => ({
    tenant: `tenant-${rank % TENANT_COUNT}`,
    name: `service-${rank}`,
    seriesCount: Math.round(weight * seriesPerWeight),
  }));
}

const program = new Program({ service: "service", seed: 1, stacks: 3_000, pods: 16 });

export const WIRE_BYTES_PER_PROFILE = program.profile(540).length;

/**
 * The metadata of real datasets built from 1, 2, 4, … 1,024 profiles. The sizes of all simulated
 * datasets are estimated from these measurements.
 */
const measured = ((): Record<"segment" | "merged", DatasetMeta[]> => {
  const profiles = Array.from({ length: 1_024 }, () => program.profile(540));
  const build = (count: number, buildOne: typeof buildMergedSegment): DatasetMeta => {
    const datasets = [{ tenant: "tenant", service: "service", batches: profiles.slice(0, count) }];
    const { bytes } = buildOne({ id: "01J2VJQPYDC160REPAD2VN0000", shard: 1, createdBy: "", datasets });
    return readBlockMeta(bytes).datasets[0]!;
  };
  const counts = Array.from({ length: 11 }, (_, power) => 2 ** power);
  return {
    segment: counts.map((count) => build(count, buildSegment)),
    merged: counts.map((count) => build(count, buildMergedSegment)),
  };
})();

/** The sections that grow with each profile. */
const GROWING: ReadonlySet<SectionKind> = new Set(["profiles", "samples", "rows", "batches"]);

const random = seededRandom(1);

/** Returns the metadata that a block with this content would have. */
export function blockOf({ datasets: contents, ...sketch }: BlockSketch): BlockMeta {
  let offset = 0;
  const datasets = contents.map((content) => {
    const dataset = datasetOf(sketch.kind.type === "segment" ? measured.segment : measured.merged, {
      ...content,
      minTimeMs: sketch.minTimeMs,
      maxTimeMs: sketch.maxTimeMs,
      offset,
    });
    offset += dataset.sizeBytes;
    return dataset;
  });
  const id = new UlidFactory({ clock: { ...systemClock, nowMs: () => sketch.maxTimeMs }, random }).next();
  return {
    ...sketch,
    id,
    formatVersion: 6,
    createdBy: `writer-${sketch.shard}`,
    sizeBytes: offset + 4_096,
    datasets,
  };
}

/**
 * Returns the datasets that the streams produce between `fromMs` and `beforeMs`, assuming that
 * profiles arrive at a constant rate.
 */
export function contentOf(
  streams: readonly Stream[],
  fromMs: number,
  beforeMs: number,
): BlockSketch["datasets"] {
  return streams.flatMap(({ service, profilesPerSecond }) => {
    const countAt = (timeMs: number): number => Math.floor((profilesPerSecond * (timeMs - START_MS)) / 1000);
    const rowCount = countAt(beforeMs) - countAt(fromMs);
    return rowCount > 0 ? [{ tenant: service.tenant, service: service.name, rowCount }] : [];
  });
}

/**
 * Estimates a dataset's metadata by starting from the measured dataset whose profile count is
 * closest. The {@link GROWING} sections are scaled to the actual number of profiles, while
 * all other sections keep their measured size.
 */
function datasetOf(
  models: readonly DatasetMeta[],
  content: Omit<
    DatasetMeta,
    "sections" | "sizeBytes" | "labelSets" | "seriesCount" | "sampleCount" | "stacktraceCount" | "symbolBytes"
  >,
): DatasetMeta {
  const power = Math.min(models.length - 1, Math.round(Math.log2(content.rowCount)));
  const model = models[power]!;
  const factor = content.rowCount / 2 ** power;
  let end = content.offset;
  const sections = model.sections.map((section) => {
    const scale = GROWING.has(section.kind) ? factor : 1;
    const offset = end;
    const sizeBytes = Math.ceil(section.sizeBytes * scale);
    end += 8 * Math.ceil(sizeBytes / 8);
    return { ...section, offset, sizeBytes, rawSizeBytes: Math.ceil(section.rawSizeBytes * scale) };
  });
  const labelSets = model.labelSets.map((labels) =>
    labels.map((label) => (label.name === "service_name" ? { ...label, value: content.service } : label)),
  );
  const sampleCount = Math.ceil(model.sampleCount * factor);
  return { ...model, ...content, sections, labelSets, sampleCount, sizeBytes: end - content.offset };
}
