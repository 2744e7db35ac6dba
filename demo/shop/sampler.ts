export interface Sample {
  /** Function names, leaf first. */
  readonly names: readonly string[];
  /** The sample's value as a fraction of the total of a profile from the old release. */
  readonly share: number;
}

const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;

/**
 * Picks the stack traces for the profiles of one pod.
 *
 * A few dozen random samples per profile would make comparisons noisy. The sampler therefore lines
 * up the stack traces by weight and picks at even distances (systematic sampling). The starting
 * point advances by the golden ratio, so that each profile fills the gaps of the previous ones.
 */
export class Sampler {
  readonly #stacks: readonly Sample[];
  readonly #distance: number;

  constructor(stacks: readonly Sample[], samplesPerProfile: number) {
    this.#stacks = stacks;
    this.#distance = stacks.reduce((sum, { share }) => sum + share, 0) / samplesPerProfile;
  }

  /**
   * Returns the samples of a pod's `index`th profile. `phase` shifts the starting point, so that
   * different pods pick different stack traces.
   */
  sample(index: number, phase: number): Sample[] {
    const start = index * GOLDEN_RATIO + phase;
    const samples: Sample[] = [];
    let position = start - Math.floor(start);
    for (const { names, share } of this.#stacks) {
      position += share / this.#distance;
      const hitCount = Math.floor(position);
      if (hitCount > 0) samples.push({ names, share: hitCount * this.#distance });
      position -= hitCount;
    }
    return samples;
  }
}
