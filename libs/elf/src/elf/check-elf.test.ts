import { describe, expect, it } from "@jest/globals";
import { InvalidArgumentError } from "@hearth/errors";
import { buildElf } from "@hearth/testing";

import { sourceOf } from "../range-source.ts";
import { checkElf } from "./check-elf.ts";

const build = { buildId: "0123abcd" };
const ELF = buildElf(build);

function check(file: Buffer, buildId = build.buildId): Promise<void> {
  return checkElf(sourceOf(file), buildId);
}

describe("checkElf", () => {
  const shapes = [false, true].flatMap((is32Bit) =>
    [false, true].flatMap((isBigEndian) =>
      [false, true].map((hasNoSections) => ({ is32Bit, isBigEndian, hasNoSections })),
    ),
  );

  it.each(shapes)("compares the build ID and the size of %j", async (shape) => {
    const file = buildElf({ ...build, ...shape });
    await check(file);
    await check(buildElf(shape));
    await expect(check(file, "ffff")).rejects.toThrow("expected=ffff found=0123abcd");
    await expect(check(file.subarray(0, -1))).rejects.toThrow("truncated");
  });

  it("throws only typed errors, whichever byte is changed and wherever the file ends", async () => {
    const files = [...ELF.keys()].flatMap((at) => [
      ELF.subarray(0, at),
      ...[0, 1, 255].map((byte) => Buffer.from(ELF).fill(byte, at, at + 1)),
    ]);
    const errors = await Promise.all(files.map((file) => check(file).catch((error: unknown) => error)));
    expect(errors.filter((error) => error !== undefined && !(error instanceof InvalidArgumentError))).toEqual(
      [],
    );
  });
});
