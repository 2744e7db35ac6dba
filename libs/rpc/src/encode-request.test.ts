import { create, fromBinary } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";
import { PushRequestSchema } from "@hearth/proto/hearth/segmentwriter/v1";
import fc from "fast-check";

import { encodeRequest } from "./encode-request.ts";

it("encodes a push so that protobuf decodes the same message", () => {
  const anyBatch = fc.record({
    serviceName: fc.string(),
    columns: fc.uint8Array({ maxLength: 300, size: "max" }),
  });
  const anyPush = fc.record({ tenant: fc.string(), shard: fc.nat(), batches: fc.array(anyBatch) });
  fc.assert(
    fc.property(anyPush, (push) => {
      const bytes = new Uint8Array(encodeRequest(PushRequestSchema, push));
      expect(fromBinary(PushRequestSchema, bytes)).toEqual(create(PushRequestSchema, push));
    }),
  );
});
