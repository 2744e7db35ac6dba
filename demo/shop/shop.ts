import { encodePprof } from "./encode-pprof.ts";
import { jitter, noise } from "./noise.ts";
import { podLabels, podsOf, type Pod } from "./pods.ts";
import { PROFILERS, type Profiler } from "./profilers.ts";
import { Sampler } from "./sampler.ts";
import { SERVICES, wave, type Service } from "./services.ts";
import { stacksOf } from "./stacks.ts";

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;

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
  readonly oldRelease: Sampler;
  readonly newRelease: Sampler;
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

  #generate({ service, pod, profiler, oldRelease, newRelease }: Source, unixMs: number): LabeledProfile {
    const minute = (unixMs - this.#nowUnixMs) / MINUTE_MS;
    const index = Math.floor(unixMs / profiler.intervalMs);
    const { rollout } = service;
    const isUpdated = rollout !== undefined && minute >= (rollout.minutes[pod.index] ?? Infinity);
    const version = isUpdated ? rollout.version : service.version;
    const samples = (isUpdated ? newRelease : oldRelease).sample(index, pod.phase);
    const load = this.#loadAt(service, minute) * jitter(0.025, service.name, pod.index, index);
    return {
      labels: { __name__: profiler.name, ...podLabels(service, pod, version) },
      pprof: encodePprof(profiler, samples, { cores: service.cores * pod.share * load, unixMs }),
    };
  }

  #loadAt(service: Service, minute: number): number {
    const daily = 1 + 0.16 * wave(minute - this.#peakMinute, 24 * 60);
    const shifted = minute + 1000 * noise(service.name);
    const ripple = 1 + 0.035 * wave(shifted, 67) + 0.02 * wave(shifted, 23);
    return daily * ripple * (service.loadAt?.(minute) ?? 1);
  }
}

function sourcesOf(service: Service): Source[] {
  const stacks = stacksOf(service);
  return PROFILERS[service.language].flatMap((profiler) => {
    const oldRelease = new Sampler(stacks, profiler, "oldShare");
    const newRelease = new Sampler(stacks, profiler, "newShare");
    return podsOf(service).map((pod) => ({ service, pod, profiler, oldRelease, newRelease }));
  });
}
