import { expect, it } from "@jest/globals";
import { RejectedError } from "@hearth/errors";
import { ManualClock } from "@hearth/testing";
import fc from "fast-check";

import { parseForm } from "./ingest-form.ts";

const BOUNDARY = "\r\n--x\r\n";
const CLOSING = "\r\n--x--";
const FILE_HEAD = 'Content-Disposition: form-data; name="profile"; filename="p"\r\n\r\n';
const NEARLY_A_SLICE = "z".repeat(16_370);
const LONG = "y".repeat(70_000);

const parse = (pieces: readonly string[]) =>
  parseForm(Buffer.from(pieces.join("")), "multipart/form-data; boundary=x", new ManualClock());

it("returns a file intact, whatever its size and whatever follows the form", async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.integer({ min: 1, max: 200_000 }),
      fc.constantFrom("", "\r\n", LONG),
      async (size, epilogue) => {
        const { profile = [] } = await parse([BOUNDARY, FILE_HEAD, "a".repeat(size), CLOSING, epilogue]);
        expect(Buffer.alloc(size, "a").equals(Buffer.from(profile))).toBe(true);
      },
    ),
  );
});

it("either parses or rejects a malformed form, and never stalls", async () => {
  const anyPiece = fc.constantFrom<string>(
    BOUNDARY,
    CLOSING,
    FILE_HEAD,
    NEARLY_A_SLICE,
    LONG,
    "\r\n",
    "\r\n--x",
    "a: b\r\n",
  );
  const hugeHeader = ["\r\n\r\n", BOUNDARY, "\r\n", NEARLY_A_SLICE, LONG, "\r\n\r\n", CLOSING, LONG, CLOSING];
  await fc.assert(
    fc.asyncProperty(fc.array(anyPiece), (pieces) =>
      parse(pieces).then(
        () => true,
        (error: unknown) => error instanceof RejectedError,
      ),
    ),
    { examples: [[hugeHeader]], numRuns: 500 },
  );
});
