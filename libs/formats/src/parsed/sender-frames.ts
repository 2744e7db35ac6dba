import type { Sender } from "@hearth/labels/senders";
import { stringAt } from "@hearth/symbols";
import { ROOT, type ParsedCallTree } from "./parsed-call-tree.ts";
import type { ParsedProfile } from "./parsed-profile.ts";
import { SamplesBuilder } from "./samples-builder.ts";

const [FUNCTION, MARKER, IDLE] = [0, 1, 2];

/**
 * Removes the frames that only mark something, and the time of samples that stand for waiting, as far as
 * the table of senders names them. A marker's own value goes to its caller. A stack of nothing but
 * markers keeps its last one, so that its value is not lost.
 */
export function* withoutMarkers(profiles: Iterable<ParsedProfile>): Generator<ParsedProfile> {
  // The profiles of a file may share one large tree, which must not be walked for each of them.
  let known: CleanStacks | undefined;
  for (const profile of profiles) {
    const { tree, sender } = profile;
    if (sender?.markerFrames === undefined && sender?.idleFrame === undefined) {
      yield profile;
      continue;
    }
    if (known?.tree !== tree) known = cleanStacks(tree, sender);
    const { count, stack, labelSet, offsetMs, values } = profile.samples;
    const kept = new SamplesBuilder(values.length, count);
    for (let index = 0; index < count; index++) {
      const node = stack[index]!;
      const sample = kept.sample(known.stacks[node]!, labelSet[index], offsetMs[index]);
      for (const [type, { unit }] of profile.kind.sampleTypes.entries())
        if (known.isIdle[node] === 0 || unit === "count") kept.add(sample, values[type]![index]!, type);
    }
    yield { ...profile, samples: kept.build() };
  }
}

/** The columns have an entry for each node of the tree. */
interface CleanStacks {
  readonly tree: ParsedCallTree;
  /** The node that gets the samples. */
  readonly stacks: Uint32Array;
  readonly isIdle: Uint8Array;
}

function cleanStacks(tree: ParsedCallTree, { markerFrames, idleFrame }: Sender): CleanStacks {
  const strings = tree.strings.view();
  const roles = Uint8Array.from({ length: tree.strings.count }, (_, id) => {
    const text = stringAt(strings, id);
    return text === idleFrame ? IDLE : markerFrames?.test(text) ? MARKER : FUNCTION;
  });
  const { count } = tree.nodes;
  const [callers, stacks, isIdle] = [new Uint32Array(count), new Uint32Array(count), new Uint8Array(count)];
  // A parent always comes before its children.
  for (let node = 1; node < count; node++) {
    const frame = tree.nodes.frame[node]!;
    const role = roles[tree.functions.first[tree.frames.first[frame]!]!];
    const caller = callers[tree.nodes.parent[node]!]!;
    callers[node] = role === MARKER ? caller : tree.child(caller, frame);
    stacks[node] = callers[node]! || tree.child(ROOT, frame);
    isIdle[node] = Number(role === IDLE);
  }
  return { tree, stacks, isIdle };
}
