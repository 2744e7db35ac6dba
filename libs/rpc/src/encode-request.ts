import { create, type DescMessage, isMessage, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import {
  ProfileBatchSchema,
  type PushRequest,
  PushRequestSchema,
} from "@hearth/proto/hearth/segmentwriter/v1";

/**
 * Encodes a request that will be sent to another process. Nearly all internal traffic consists of
 * pushes to segment writers, so we have a fast path for them. It copies the profile columns only
 * once, whereas `toBinary` would copy them three times.
 */
export function encodeRequest<Desc extends DescMessage>(
  schema: Desc,
  init: MessageInitShape<Desc>,
): Uint8Array {
  const request = create(schema, init);
  return isMessage(request, PushRequestSchema) ? encodePush(request) : toBinary(schema, request);
}

const NO_COLUMNS = new Uint8Array(0);

function encodePush(request: PushRequest): Uint8Array {
  const parts: Uint8Array[] = [toBinary(PushRequestSchema, { ...request, batches: [] })];
  for (const batch of request.batches) {
    const otherFields = toBinary(ProfileBatchSchema, { ...batch, columns: NO_COLUMNS });
    const columnsHead = fieldHead(ProfileBatchSchema.field.columns.number, batch.columns.length);
    const sizeBytes = otherFields.length + columnsHead.length + batch.columns.length;
    parts.push(
      fieldHead(PushRequestSchema.field.batches.number, sizeBytes),
      otherFields,
      columnsHead,
      batch.columns,
    );
  }
  return Buffer.concat(parts);
}

function fieldHead(number: number, sizeBytes: number): Uint8Array {
  return new BinaryWriter().tag(number, WireType.LengthDelimited).uint32(sizeBytes).finish();
}
