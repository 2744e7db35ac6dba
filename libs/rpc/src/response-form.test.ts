import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { ProfileSchema } from "@hearth/proto/google/v1";
import { SelectMergeStacktracesResponseSchema } from "@hearth/proto/querier/v1";
import { describe, expect, it } from "@jest/globals";

import { binaryOptions } from "./codec.ts";
import { encodedMessage } from "./response-form.ts";

const profile = create(ProfileSchema, {
  sample: [{ locationId: [1n, 300n], value: [2n ** 63n - 1n] }],
  stringTable: ["", "größe"],
  period: -5n,
});

describe("encodedMessage", () => {
  it.each([
    { name: "with several fields", message: profile },
    {
      name: "with a single field",
      message: create(ProfileSchema, { period: 1n }),
    },
    { name: "without fields", message: create(ProfileSchema) },
  ])("encodes to the same bytes: a message $name", ({ message }) => {
    const bytes = toBinary(ProfileSchema, message);
    expect(toBinary(ProfileSchema, encodedMessage(ProfileSchema, bytes), binaryOptions)).toEqual(bytes);
  });

  it("can be embedded in another message", () => {
    const bytes = toBinary(ProfileSchema, profile);
    const response = create(SelectMergeStacktracesResponseSchema, {
      pprof: { profile: encodedMessage(ProfileSchema, bytes) },
    });
    const read = fromBinary(
      SelectMergeStacktracesResponseSchema,
      toBinary(SelectMergeStacktracesResponseSchema, response, binaryOptions),
    );
    expect(read.pprof?.profile).toEqual(profile);
  });
});
