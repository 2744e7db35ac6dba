import type { ParsedCallTree } from "../../parsed/parsed-call-tree.ts";
import type { ParsedProfile, ProfileKind } from "../../parsed/parsed-profile.ts";
import { cpuTime, memoryBytes, wallTime } from "../../reading/profiles.ts";
import { SamplesBuilder } from "../../parsed/samples-builder.ts";
import type { AustinMetrics } from "./folded-line.ts";

const WALL = wallTime(1000);
const CPU = cpuTime(1000);
const ALLOCATED = memoryBytes("alloc_space");
const FREED = memoryBytes("free_space");

/** Collects the output of the Python profiler Austin, whose values are microseconds or bytes. */
export class AustinProfiles {
  /** Whether a comment has identified the file as Austin's. */
  hasHeader = false;
  #mode = "wall";
  readonly #samples = new Map<ProfileKind, SamplesBuilder>();

  readComment(comment: string): void {
    if (comment.startsWith("# austin: ")) this.hasHeader = true;
    else if (comment.startsWith("# mode: ")) this.#mode = comment.slice("# mode: ".length);
  }

  /** Whether a line with a single number states a change in memory use, which may be negative. */
  get measuresMemory(): boolean {
    return this.hasHeader && this.#mode === "memory";
  }

  add(stack: number, value: number | AustinMetrics): void {
    if (typeof value !== "number") {
      this.#addTo(WALL, stack, value.micros);
      if (!value.isIdle) this.#addTo(CPU, stack, value.micros);
      this.#addMemory(stack, value.memoryBytes);
    } else if (this.measuresMemory) this.#addMemory(stack, value);
    else this.#addTo(this.#mode === "cpu" ? CPU : WALL, stack, value);
  }

  build(tree: ParsedCallTree): ParsedProfile[] {
    return [...this.#samples].map(([kind, samples]) => ({
      kind,
      labels: [],
      tree,
      samples: samples.build(),
    }));
  }

  #addMemory(stack: number, changeBytes: number): void {
    this.#addTo(changeBytes < 0 ? FREED : ALLOCATED, stack, Math.abs(changeBytes));
  }

  #addTo(kind: ProfileKind, stack: number, value: number): void {
    if (value === 0) return;
    const samples = this.#samples.get(kind) ?? new SamplesBuilder();
    this.#samples.set(kind, samples);
    samples.add(samples.sample(stack), value);
  }
}
