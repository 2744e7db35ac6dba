import { describe, expect, it } from "@jest/globals";
import { judgeRecent } from "../../../src/recovery/catch-up/judge-recent.ts";

describe("judgeRecent", () => {
  // Each letter is a block. "O:ab" is the output of a job with the sources a and b.
  it.each([
    { name: "a current index", recent: "a b", registered: "ab", want: "" },
    { name: "unknown segments", recent: "a b c", registered: "a", want: "bc" },
    { name: "a segment that the index has removed", recent: "a", buried: "a", want: "" },
    { name: "a finished job", recent: "a O:ab", registered: "O", buried: "ab", want: "" },
    { name: "an unfinished job", recent: "a b O:ab", registered: "ab", want: "" },
    { name: "a job that was repeated", recent: "O:ab P:ab", registered: "P", buried: "ab", want: "" },
    { name: "what a rebuild left out", recent: "a b O:ab Q:ab P:O", registered: "P", want: "" },
    { name: "an output of unknown segments", recent: "O:ab", registered: "a", want: "rebuild" },
    { name: "an output whose source is gone", recent: "O:ab", registered: "ab", gone: "b", want: "rebuild" },
    { name: "an output that was compacted again", recent: "O:ab P:O", registered: "ab", want: "rebuild" },
    { name: "an interrupted rebuild", recent: "O:ab", registered: "Ob", want: "rebuild" },
  ])("$name", async ({ recent, registered = "", buried = "", gone = "", want }) => {
    const blocks = recent.split(" ").map((text) => {
      const [id = "", sources] = text.split(":");
      return { id, sources: sources?.split("") };
    });
    const verdict = await judgeRecent(blocks, {
      isRegistered: (id) => registered.includes(id),
      isBuried: (id) => buried.includes(id),
      isStored: async (id) => !gone.includes(id),
    });
    expect(verdict.type === "rebuild" ? "rebuild" : verdict.segments.join("")).toBe(want);
  });
});
