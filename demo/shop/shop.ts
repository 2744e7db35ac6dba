import { MINUTE_MS } from "@hearth/runtime/time-units";
import { encodePprof, type PprofSample } from "./encode-pprof.ts";
import { jitter, noise } from "./noise.ts";
import { podLabels, podsOf, type Pod } from "./pods.ts";
import { PROFILERS, type Profiler } from "./profilers.ts";
import { Release } from "./release.ts";
import { SERVICES, wave, type Service } from "./services.ts";
import { EXAMPLE_SPAN, spanLabels } from "./spans.ts";
import { stacksOf } from "./stacks.ts";

export interface LabeledProfile {
  readonly labels: Readonly<Record<string, string>>;
  readonly pprof: Uint8Array;
}

/** A profile that a pod takes at `unixMs`. To save memory, its contents are generated on demand. */
export interface ScheduledProfile {
  readonly service: string;
  readonly profiler: string;
  readonly unixMs: number;
  generate(): LabeledProfile;
}

/** One profiler running in one pod. */
interface Source {
  readonly service: Service;
  readonly pod: Pod;
  readonly profiler: Profiler;
  readonly oldRelease: Release;
  readonly newRelease: Release;
  /** The stack trace that leaks in the new release, if the profiler measures the live heap. */
  readonly leakingStack: readonly string[] | undefined;
}

/** A fictional online shop. The same arguments always produce the same profiles. */
export class Shop {
  readonly #sources = SERVICES.flatMap(sourcesOf);
  readonly #nowUnixMs: number;
  readonly #peakMinute: number;

  /**
   * @param nowUnixMs - minute 0 of the story in `services.ts`.
   * @param options - `peakMinute` is the busiest minute of the day. By default, the last three
   *   hours are as busy as the three hours before.
   */
  constructor(nowUnixMs: number, { peakMinute = -180 } = {}) {
    this.#nowUnixMs = nowUnixMs;
    this.#peakMinute = peakMinute;
  }

  /** Lists the profiles taken in `[startUnixMs, endUnixMs)`, service by service. */
  profilesBetween(startUnixMs: number, endUnixMs: number): ScheduledProfile[] {
    return this.#sources.flatMap((source) => {
      const { intervalMs, name } = source.profiler;
      const offsetMs = Math.ceil(source.pod.phase * intervalMs);
      const first = Math.ceil((startUnixMs - offsetMs) / intervalMs);
      const end = Math.ceil((endUnixMs - offsetMs) / intervalMs);
      const times = Array.from(
        { length: end - first },
        (_, index) => (first + index) * intervalMs + offsetMs,
      );
      return times.map((unixMs) => ({
        service: source.service.name,
        profiler: name,
        unixMs,
        generate: () => this.#generate(source, unixMs),
      }));
    });
  }

  #generate(source: Source, unixMs: number): LabeledProfile {
    const { service, pod, profiler, leakingStack } = source;
    const minute = (unixMs - this.#nowUnixMs) / MINUTE_MS;
    const index = Math.floor(unixMs / profiler.intervalMs);
    const updatedMinutes = minute - (service.rollout?.minutes[pod.index] ?? Infinity);
    const release = updatedMinutes >= 0 ? source.newRelease : source.oldRelease;
    const cores = service.cores * pod.share * jitter(0.025, service.name, pod.index, index);
    const valuesOf = (heapShare: number, workShare: number): number[] =>
      profiler.sampleTypes.map(({ perCore, isLiveHeap }) =>
        Math.round(perCore * cores * (isLiveHeap ? heapShare : workShare)),
      );
    const load = this.#loadAt(service, minute);
    const sinceExampleMs = (minute - EXAMPLE_SPAN.minute) * MINUTE_MS;
    const profileKey = {
      key: `${pod.index}/${index}`,
      hasExample: pod.index === 0 && sinceExampleMs >= 0 && sinceExampleMs < profiler.intervalMs,
    };
    const hasSpans = service.endpoints !== undefined && profiler.name === "process_cpu";
    const samples = release
      .sample(profiler, pod, index)
      .map(({ names, share }, sampleIndex): PprofSample => ({
        frames: release.framesOf(names),
        values: valuesOf(share, share * load * incidentFactor(source, minute, names)),
        ...(hasSpans && { labels: spanLabels(service, profileKey, { names, index: sampleIndex }) }),
      }));
    if (service.leak && leakingStack && updatedMinutes > 0) {
      const leaked = (service.leak.perHour * updatedMinutes) / 60;
      samples.push({ frames: release.framesOf(leakingStack), values: valuesOf(leaked, 0) });
    }
    return {
      labels: { __name__: profiler.name, ...podLabels(service, pod, release.version) },
      pprof: encodePprof(profiler, samples, unixMs),
    };
  }

  #loadAt(service: Service, minute: number): number {
    const daily = 1 + 0.16 * wave(minute - this.#peakMinute, 24 * 60);
    const shifted = minute + 1000 * noise(service.name);
    const ripple = 1 + 0.035 * wave(shifted, 67) + 0.02 * wave(shifted, 23);
    return daily * ripple * (service.loadAt?.(minute) ?? 1);
  }
}

function incidentFactor(
  { service: { incident }, pod }: Source,
  minute: number,
  names: readonly string[],
): number {
  if (incident?.pod !== pod.index || !names.includes(incident.name)) return 1;
  const [start, end] = incident.minutes;
  return minute >= start && minute < end ? incident.factor : 1;
}

function sourcesOf(service: Service): Source[] {
  const stacks = stacksOf(service);
  const oldRelease = new Release(service, stacks, service.version);
  const newRelease = new Release(service, stacks, service.rollout?.version ?? service.version);
  const leaking = stacks.find(({ names }) => names[0] === service.leak?.name);
  return PROFILERS[service.language].flatMap((profiler) => {
    const leakingStack = profiler.sampleTypes.some((type) => type.isLiveHeap) ? leaking?.names : undefined;
    return podsOf(service).map((pod) => ({ service, pod, profiler, oldRelease, newRelease, leakingStack }));
  });
}
