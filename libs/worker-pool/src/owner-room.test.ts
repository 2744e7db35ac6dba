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
    expect(taken(new OwnerRoom(20), ["greedy", "b", "c", "d", "e"])).toEqual([20, 10, 7, 3, 0]);
  });

  it.each([
    { size: 1, want: 2 },
    { size: 10, want: 16 },
    { size: 100, want: 100 },
  ])("gives a lone owner $want places if its size is $size", ({ size, want }) => {
    expect(taken(new OwnerRoom(size), ["a"])).toEqual([want]);
  });

  it("regains room for a newcomer while many owners take every place they can get", () => {
    const room = new OwnerRoom(100);
    const greedy = Array.from({ length: 20 }, (_, index) => `greedy-${index}`);
    const fill = (): string[] =>
      taken(room, greedy).flatMap((count, index) => Array<string>(count).fill(greedy[index]!));
    for (const owner of fill()) {
      room.leave(owner);
      fill();
    }
    expect(room.hasPlaceFor("newcomer")).toBe(true);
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
