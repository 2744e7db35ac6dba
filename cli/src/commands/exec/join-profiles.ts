import { median, sum } from "@hearth/analysis/statistics";
import { RECORDER_FILE, type CpuNode, type CpuProfile } from "./node-recorder.ts";

interface JoinedNode extends Pick<CpuNode, "id" | "callFrame"> {
  readonly children: number[];
  readonly positionTicks: { readonly line: number; ticks: number }[];
}

/** A function whose samples are dropped, because it waits or does not do the program's work. */
interface ExcludedFrame {
  readonly name: string;
  readonly file: string;
  /** The process may use this many cores meanwhile, which don't count as the program's work. */
  readonly cores: number;
}

/**
 * The profiler uses some CPU time even while a thread waits. The last three entries belong to
 * compilers.
 */
const EXCLUDED_FRAMES: readonly ExcludedFrame[] = [
  { name: "(idle)", file: "", cores: 0.1 },
  { name: "spawnSync", file: "node:internal/child_process", cores: 0.1 },
  { name: "makeSyncRequest", file: "node:internal/modules/esm/hooks", cores: 1 },
  { name: "runCallSync", file: "/esbuild/lib/main.js", cores: 1 },
  { name: "", file: "/tsx/dist/preflight.cjs", cores: 1 },
];

/** A sample that lasted this many times as long as usual was interrupted. */
const MAX_SAMPLE_FACTOR = 2;

const ROOT_ID = 1;
const COMPILING: ExcludedFrame = { name: "", file: "", cores: 1 };

/**
 * Joins the profiles of several threads into one, in which they follow each other. V8 samples a
 * thread while it waits too. Those samples are left out, or a process that waits for its children
 * would repeat their time. We also leave out the compiling of TypeScript, which depends on the
 * state of a cache.
 */
export class JoinedProfile {
  readonly #nodes = new Map<string, JoinedNode>();
  readonly #samples: number[] = [];
  /** The microseconds before each sample. One extra entry is the length of the last sample. */
  readonly #timeDeltas = [0];
  #startTime: number | undefined;
  #totalMicros = 0;

  get isEmpty(): boolean {
    return this.#samples.length === 0;
  }

  /**
   * Adds a thread. Returns how long it worked, and how much CPU time its waiting may have cost.
   *
   * @param cpuMicros - the thread's CPU time, which its samples are not allowed to exceed.
   */
  add(
    { nodes, samples, timeDeltas, startTime }: CpuProfile,
    cpuMicros = Infinity,
  ): { busyMicros: number; overheadMicros: number } {
    this.#startTime ??= startTime;
    const parents = new Map<number, JoinedNode | ExcludedFrame>();
    const resolvedById = new Map<number, JoinedNode | ExcludedFrame>();
    if (nodes.some(isInCompilerThread)) parents.set(nodes[0]!.id, COMPILING);
    for (const node of nodes) {
      const resolved = this.#resolve(node, parents.get(node.id));
      resolvedById.set(node.id, resolved);
      for (const child of node.children ?? []) parents.set(child, resolved);
    }
    const times = { busyMicros: 0, overheadMicros: 0 };
    const lengths: number[] = [];
    let balanceMicros = 0;
    for (const [index, sample] of samples.entries()) {
      // A sample lasts until the next one. A negative length is subtracted from later samples.
      balanceMicros = Math.min(balanceMicros, 0) + (timeDeltas[index + 1] ?? 0);
      const [resolved, micros] = [resolvedById.get(sample), Math.max(balanceMicros, 0)];
      if (resolved && !("id" in resolved)) times.overheadMicros += resolved.cores * micros;
      else if (resolved && resolved.id !== ROOT_ID) {
        this.#samples.push(resolved.id);
        lengths.push(micros);
      }
    }
    for (const micros of asCpuTime(lengths, cpuMicros)) {
      this.#timeDeltas.push(micros);
      times.busyMicros += micros;
    }
    this.#totalMicros += times.busyMicros;
    return times;
  }

  toJSON(): CpuProfile {
    const startTime = this.#startTime ?? 0;
    return {
      nodes: [...this.#nodes.values()],
      startTime,
      endTime: startTime + this.#totalMicros,
      samples: this.#samples,
      timeDeltas: this.#timeDeltas.slice(0, -1),
    };
  }

  #resolve(node: CpuNode, parent: JoinedNode | ExcludedFrame | undefined): JoinedNode | ExcludedFrame {
    const { functionName, url } = node.callFrame;
    const excluded = EXCLUDED_FRAMES.find(({ name, file }) => name === functionName && url.endsWith(file));
    if (excluded) return excluded;
    return parent && (!("id" in parent) || url.endsWith(RECORDER_FILE)) ? parent : this.#join(node, parent);
  }

  #join({ callFrame, positionTicks = [] }: CpuNode, parent: JoinedNode | undefined): JoinedNode {
    const { functionName, url, lineNumber, columnNumber } = callFrame;
    const key = [parent?.id, lineNumber, columnNumber, functionName, url].join("\0");
    let node = this.#nodes.get(key);
    if (!node) {
      node = { id: this.#nodes.size + 1, callFrame, children: [], positionTicks: [] };
      this.#nodes.set(key, node);
      parent?.children.push(node.id);
    }
    for (const { line, ticks } of positionTicks) {
      const same = node.positionTicks.find((each) => each.line === line);
      if (same) same.ticks += ticks;
      else node.positionTicks.push({ line, ticks });
    }
    return node;
  }
}

/**
 * V8 times its samples by the wall clock, so they include the time in which other programs ran. We
 * first shorten the interrupted samples, or one pause would make a random function look expensive.
 */
function asCpuTime(lengths: readonly number[], cpuMicros: number): readonly number[] {
  if (sum(lengths) <= cpuMicros) return lengths;
  const maxMicros = MAX_SAMPLE_FACTOR * median(lengths.filter(Boolean));
  const usualMicros = sum(lengths.map((micros) => Math.min(micros, maxMicros)));
  const scale = Math.min(1, cpuMicros / usualMicros);
  const excessScale = Math.max(0, cpuMicros - usualMicros) / (sum(lengths) - usualMicros || 1);
  return lengths.map((micros) =>
    Math.round(scale * Math.min(micros, maxMicros) + excessScale * Math.max(0, micros - maxMicros)),
  );
}

/** Node.js runs module hooks in a thread of their own, and esbuild has one too. */
function isInCompilerThread({ callFrame: { functionName, url } }: CpuNode): boolean {
  return url === "node:internal/modules/esm/worker" || functionName === "startSyncServiceWorker";
}
