import { type FunctionTree, type IdentifiedFrame, identifyFrame, identifyNodes } from "@hearth/analysis";
import { PairInterner, stringAt, StringInterner } from "@hearth/symbols";
import type { CallTree, Frames } from "../call-table.ts";

/** Remembers the identities of frames (normalized function names), which are costly to work out. */
export class FrameIdentities {
  readonly #strings = new StringInterner();
  readonly #frames = new PairInterner();
  readonly #identified: IdentifiedFrame[] = [];

  get sizeBytes(): number {
    return 3 * this.#strings.sizeBytes + 200 * this.#frames.count;
  }

  of({ strings, name, file }: Frames, frame: number): IdentifiedFrame {
    const own = this.#frames.intern(this.#intern(strings, name[frame]!), this.#intern(strings, file[frame]!));
    return (this.#identified[own] ??= identifyFrame(
      stringAt(strings, name[frame]!),
      stringAt(strings, file[frame]!),
    ));
  }

  /** Like `identifyFunctions` in `@hearth/analysis`, but leaves equal siblings unmerged. */
  functionsOf({ frames, parent, frame }: CallTree): FunctionTree {
    const identified = Array.from(frames.name, (_, i) => this.of(frames, i));
    return identifyNodes(identified, { parent, name: frame }, { mergesSiblings: false });
  }

  #intern({ bytes, offsets }: Frames["strings"], index: number): number {
    return this.#strings.intern(bytes, offsets[index]!, offsets[index + 1]!);
  }
}
