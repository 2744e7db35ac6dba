import { describe, expect, it } from "@jest/globals";
import { seededRandom } from "@hearth/runtime";
import { STALE_LOOKUP } from "./compaction.ts";
import { block, START_MS, ulidAt } from "../../test/support/blocks.ts";
import { DeletingState } from "../../test/support/deleting-state.ts";

const random = seededRandom(1);
const [one, other] = [block(ulidAt(START_MS, random)), block(ulidAt(START_MS, random))];

function dropped(cause: "replaced" | "forgotten"): DeletingState {
  const run = new DeletingState({ tombstoneDelayMs: 0 });
  run.register(one, other);
  for (const ref of [one, other]) {
    run.record([{ type: "forget-block", block: ref.id }]);
    if (cause === "replaced") run.record([{ type: "discard-object", ref, cause, replacements: [] }]);
  }
  run.restart();
  return run;
}

describe("a block that has left the index", () => {
  it.each([
    { cause: "replaced", how: "register", isBack: false },
    { cause: "replaced", how: "revive", isBack: true },
    { cause: "forgotten", how: "register", isBack: true },
  ] as const)("as $cause comes back if we $how it: $isBack", ({ cause, how, isBack }) => {
    const run = dropped(cause);
    run[how](one);
    expect([run.state.index.has(one.id), run.state.compaction.tombstones.has(one.id)]).toEqual([
      isBack,
      !isBack,
    ]);
  });

  it("as forgotten never has its object removed", () => {
    expect(dropped("forgotten").poll().assigned).toEqual([]);
  });

  it("is not revived until the lease for its removal has ended, and the rest is still removed", () => {
    const run = dropped("replaced");
    run.poll();
    expect(run.revive(one)).toMatchObject({ rejections: [STALE_LOOKUP] });
    run.nowMs += run.settings.leaseMs + 1;
    expect(run.revive(one)).toMatchObject({ rejections: [] });
    run.poll();
    expect([...run.state.compaction.jobs.all()]).toMatchObject([{ type: "removal", blocks: [other.id] }]);
  });
});
