import { Build, isOwn, type Frame } from "./frames.ts";
import { jitter } from "./noise.ts";
import type { Pod } from "./pods.ts";
import type { Profiler } from "./profilers.ts";
import { Sampler, type Sample } from "./sampler.ts";
import type { Service } from "./services.ts";
import { SourceCode } from "./source-code.ts";
import type { Stack } from "./stacks.ts";

/**
 * Identical code never has the same profile twice. These are the standard deviations of
 * `2 asin √share` for a function, between versions and between the pods of one version. Together,
 * they make two pods of different versions differ by about 0.05. Real programs differ by 0.045 to
 * 0.09.
 */
const SCATTER = { version: 0.025, pod: 0.03 };
/** Limits the scatter of small functions, as a fraction of their own cost. */
const MAX_SPREAD = 0.35;

/** One version of a service. */
export class Release {
  readonly version: string;
  readonly isNew: boolean;
  readonly source: SourceCode;
  readonly #service: Service;
  readonly #stacks: readonly Stack[];
  readonly #build: Build;
  readonly #frames = new Map<readonly string[], readonly Frame[]>();
  readonly #weights = new Map<Profiler, readonly Sample[]>();
  readonly #samplers = new Map<string, Sampler>();

  constructor(service: Service, stacks: readonly Stack[], version: string) {
    this.version = version;
    this.isNew = version !== service.version;
    this.#service = service;
    this.#stacks = stacks;
    const { language, upgrade } = service;
    const modules = upgrade ? { [upgrade.module]: this.isNew ? upgrade.to : upgrade.from } : {};
    this.source = new SourceCode(language, stacks, this.isNew && !upgrade);
    this.#build = new Build(language, this.source, modules);
  }

  /** Returns the samples of a pod's `index`th profile. */
  sample(profiler: Profiler, pod: Pod, index: number): Sample[] {
    return cached(this.#samplers, `${profiler.name}/${pod.index}`, () => {
      const weights = cached(this.#weights, profiler, () => this.#weigh(profiler));
      return new Sampler(this.#scatter(weights, pod), profiler.samplesPerProfile);
    }).sample(index, pod.phase);
  }

  framesOf(names: readonly string[]): readonly Frame[] {
    return cached(this.#frames, names, () => this.#build.framesOf(names));
  }

  #weigh(profiler: Profiler): Sample[] {
    const weighed = this.#stacks.map((stack) => ({ stack, factor: profiler.weigh(stack.names) }));
    const oldTotal = weighed.reduce((sum, { stack, factor }) => sum + stack.oldShare * factor, 0);
    return weighed
      .map(({ stack, factor }) => ({
        names: stack.names,
        share: ((this.isNew ? stack.newShare : stack.oldShare) * factor) / oldTotal,
      }))
      .filter(({ share }) => share > 0);
  }

  /** Shifts cost between the shop's functions, and keeps the total. */
  #scatter(samples: readonly Sample[], pod: Pod): Sample[] {
    const total = totalOf(samples);
    const factors = new Map<string, number>();
    for (const [owner, owned] of Map.groupBy(samples, ownerOf)) {
      const share = totalOf(owned) / total;
      // A uniform distribution reaches √3 standard deviations, so there are no outliers.
      const spread = (deviation: number): number =>
        Math.min(deviation * Math.sqrt(3 / (share * (1 - share))), MAX_SPREAD);
      const keys = [this.#service.name, this.version, owner];
      factors.set(
        owner,
        jitter(spread(SCATTER.version), ...keys) * jitter(spread(SCATTER.pod), ...keys, pod.index),
      );
    }
    const scattered = samples.map((each) => ({ ...each, share: each.share * factors.get(ownerOf(each))! }));
    const scale = total / totalOf(scattered);
    return scattered.map((each) => ({ ...each, share: each.share * scale }));
  }
}

/** Returns the deepest of the shop's functions in a stack trace, or else its root. */
function ownerOf({ names }: Sample): string {
  return names.find(isOwn) ?? names.at(-1) ?? "";
}

function totalOf(samples: readonly Sample[]): number {
  return samples.reduce((sum, { share }) => sum + share, 0);
}

function cached<Key, Value>(cache: Map<Key, Value>, key: Key, create: () => Value): Value {
  const value = cache.get(key) ?? create();
  cache.set(key, value);
  return value;
}
