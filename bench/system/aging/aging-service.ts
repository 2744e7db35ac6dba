/**
 * A service whose distinct stacks keep growing, as those of a real Go server did over a million
 * samples. It has releases, and pods that are replaced. It is deterministic, and all its profiles
 * have the same total.
 */
import { HOUR_MS } from "@hearth/runtime/time-units";

export const INTERVAL_MS = 15_000;
export const PERIOD_NANOS = 10_000_000;
export const STACK_COUNT = 1 << 23;
export const FUNCTION_COUNT = 12_000;
/** A location is the number `function * LINES_PER_FUNCTION + line`. */
export const LINES_PER_FUNCTION = 64;

const POD_LIFE_MS = 6 * HOUR_MS;
const FILE_COUNT = 1201;
const WORDS = (
  "order cart price stock user token cache queue batch index block shard route render parse encode " +
  "decode flush merge fetch store query plan lease event audit session invoice payment search rank"
).split(" ");

export interface ServiceShape {
  readonly pods: number;
  /** The number of busy cores in each pod, which are sampled at 100 Hz. */
  readonly cores: number;
  readonly releaseHours: number;
  readonly startMs: number;
}

export interface ProfileHeader {
  readonly number: number;
  readonly timeMs: number;
  readonly release: number;
  readonly pod: string;
  readonly region: string;
}

export interface ProgramFunction {
  readonly name: string;
  readonly file: string;
  readonly line: number;
}

export class AgingService {
  /** All stacks of the program, the most frequent first. Each is its parent plus a location. */
  readonly parent = agingProgram().parent;
  readonly location = agingProgram().location;
  readonly samplesPerProfile: number;
  readonly #shape: ServiceShape;
  readonly #drawStack = rankDistribution(STACK_COUNT, { peak: 9.8, below: 3.1, above: 1.9 });

  constructor(shape: ServiceShape) {
    this.#shape = shape;
    this.samplesPerProfile = Math.round((shape.cores * INTERVAL_MS * 1e6) / PERIOD_NANOS);
  }

  /** Profiles are numbered in order of time, and the pods take turns. */
  headOf(number: number): ProfileHeader {
    const { pods, releaseHours, startMs } = this.#shape;
    const ageMs = Math.floor((number * INTERVAL_MS) / pods);
    const slot = number % pods;
    const release = Math.floor(ageMs / (releaseHours * HOUR_MS));
    const pod = `shop-${release}-${Math.floor(ageMs / POD_LIFE_MS + slot / pods)}-${slot}`;
    return { number, timeMs: startMs + ageMs, release, pod, region: `region-${slot % 3}` };
  }

  /** Returns the stack of each sample in a profile. */
  samplesOf(number: number): Uint32Array {
    const stacks = new Uint32Array(this.samplesPerProfile);
    for (let i = 0; i < stacks.length; i++) stacks[i] = this.#drawStack(hash(number + 2, i));
    return stacks;
  }

  /** Returns the names of the functions in a stack, starting at the root. */
  namesOf(stack: number, release: number): string[] {
    if (stack === 0) return [];
    const { name } = functionOf(Math.floor(this.location[stack]! / LINES_PER_FUNCTION), release);
    return [...this.namesOf(this.parent[stack]!, release), name];
  }
}

let program: { readonly parent: Uint32Array; readonly location: Uint32Array } | undefined;

/**
 * Returns the stacks that all services share. The first call takes seconds. A line always calls the
 * same functions, and the first three children of a stack call the same.
 */
export function agingProgram(): NonNullable<typeof program> {
  if (program) return program;
  const [parent, location] = [new Uint32Array(STACK_COUNT), new Uint32Array(STACK_COUNT)];
  const childCount = new Uint8Array(STACK_COUNT);
  const drawCallee = rankDistribution(FUNCTION_COUNT, { peak: 7.2, below: 1.9, above: 1.2 });
  for (let stack = 1; stack < STACK_COUNT; stack++) {
    let caller = Math.floor(stack * Math.sqrt(hash(stack, 1)));
    if (caller > 32) caller -= caller % 3;
    const line = childCount[caller]!++;
    parent[stack] = caller;
    location[stack] = drawCallee(hash(location[caller]!, line < 3 ? 0 : line)) * LINES_PER_FUNCTION + line;
  }
  return (program = { parent, location });
}

/** Each release moves the lines of one file in 20, and renames one function in 500. */
export function changesOf(number: number, release: number): { suffix: string; movedLines: number } {
  const changeCount = (key: number, share: number): number => Math.floor(hash(key, 7) + release * share);
  return {
    suffix: String(changeCount(number, 0.002) || ""),
    movedLines: changeCount(number % FILE_COUNT, 0.05),
  };
}

export function functionOf(number: number, release: number): ProgramFunction {
  const file = number % FILE_COUNT;
  const { suffix, movedLines } = changesOf(number, release);
  const folder = `github.com/acme/shop/${word(file, 2)}/${word(file, 3)}`;
  return {
    name: `${folder}.(*${word(number, 4)}${number}).${word(number, 5)}${suffix}`,
    file: `${folder}/${word(file, 6)}.go`,
    line: 10 + 70 * Math.floor(number / FILE_COUNT) + movedLines,
  };
}

/** The name of a pod ends with its release, its generation and its slot. */
export function podInRelease(pod: string, release: number): string {
  return pod.replace(/\d+(?=-\d+-\d+$)/u, String(release));
}

export function buildIdOf(release: number): string {
  return String(release).padStart(40, "5f2c7e0a");
}

function word(key: number, salt: number): string {
  return WORDS[Math.floor(hash(key, salt) * WORDS.length)]!;
}

/** Returns a number in [0, 1) that depends only on two integers. */
function hash(a: number, b: number): number {
  let x = Math.imul(a, 0x9e3779b1) ^ Math.imul(b ^ (b >>> 15), 0x85ebca6b);
  x = Math.imul(x ^ (x >>> 16), 0x7feb352d);
  x = Math.imul(x ^ (x >>> 15), 0x846ca68b);
  return ((x ^ (x >>> 16)) >>> 0) / 2 ** 32;
}

const CURVE_POINTS = 100_000;
const QUANTILES = 4096;

/**
 * Returns a function from [0, 1) to a rank in [1, count). The logarithm of the rank follows a bell
 * curve around `peak`, which has different widths `below` and `above` it.
 */
function rankDistribution(
  count: number,
  { peak, below, above }: { peak: number; below: number; above: number },
): (uniform: number) => number {
  const logs = Array.from({ length: CURVE_POINTS }, (_, i) => (i / CURVE_POINTS) * Math.log(count));
  let area = 0;
  const areas = logs.map((x) => (area += Math.exp(-(((x - peak) / (x < peak ? below : above)) ** 2) / 2)));
  let point = 0;
  const ranks = Float64Array.from({ length: QUANTILES + 1 }, (_, quantile) => {
    while (areas[point]! < (area * quantile) / QUANTILES) point++;
    return Math.exp(logs[point]!);
  });
  return (uniform) => {
    const quantile = Math.floor(uniform * QUANTILES);
    const [low, high] = [ranks[quantile]!, ranks[quantile + 1]!];
    return Math.floor(low + (high - low) * (uniform * QUANTILES - quantile));
  };
}
