import { create } from "@bufbuild/protobuf";
import { RejectedSenderSchema } from "@hearth/proto/hearth/v1";
import { expect, it } from "@jest/globals";

import { mergeRejectedSenders } from "./cluster-service.ts";

function sender(address: string, count: number, lastTimeMs: number) {
  return create(RejectedSenderSchema, { address, count: BigInt(count), lastTimeMs: BigInt(lastTimeMs) });
}

it("adds up a sender's rejections at several distributors, and lists the latest first", () => {
  expect(mergeRejectedSenders([sender("a", 2, 10), sender("b", 1, 20), sender("a", 3, 30)])).toEqual([
    sender("a", 5, 30),
    sender("b", 1, 20),
  ]);
});

it("keeps the 100 latest senders", () => {
  const merged = mergeRejectedSenders(Array.from({ length: 150 }, (_, i) => sender(String(i), 1, i)));
  expect([merged.length, merged.at(-1)?.address]).toEqual([100, "50"]);
});
