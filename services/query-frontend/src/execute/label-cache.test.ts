import { expect, it } from "@jest/globals";
import { MAX_LABEL_LIST_SIZE } from "@hearth/labels";
import { ManualClock } from "@hearth/testing";

import { joinLabelLists } from "./label-cache.ts";

const half = "x".repeat(MAX_LABEL_LIST_SIZE / 2);

it("counts a value that several reads report once towards the size limit", async () => {
  expect(await joinLabelLists([[half], [half, "a"], [half]], new ManualClock())).toHaveLength(2);
});

it("rejects lists that exceed the size limit only together", async () => {
  await expect(joinLabelLists([[half], [`${half}y`]], new ManualClock())).rejects.toThrow("Add matchers");
});
