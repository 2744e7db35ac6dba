import { describe, expect, it } from "@jest/globals";
import { OwnerRoom } from "./owner-room.ts";

/**
 * For each owner in turn, adds tasks until `room` refuses to admit more. Returns the number of
 * tasks admitted for each owner.
 */
function taken(room: OwnerRoom, owners: readonly string[]): number[] {
  return owners.map((owner) => {
    const before = room.count;
    while (room.hasPlaceFor(owner)) room.enter(owner);
    return room.count - before;
  });
}

describe("OwnerRoom", () => {
  it("accepts a share of each owner after one has filled it, up to twice its size", () => {
    expect(taken(new OwnerRoom(20), ["greedy", "b", "c", "d"])).toEqual([20, 16, 4, 0]);
  });

  it("accepts no further work without an owner when it is full", () => {
    expect(taken(new OwnerRoom(20), ["greedy", ""])).toEqual([20, 0]);
  });

  it("reuses the places of finished tasks", () => {
    const room = new OwnerRoom(1);
    room.enter("a");
    room.leave("a");
    expect(taken(room, [""])).toEqual([1]);
  });
});
