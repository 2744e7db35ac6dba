/**
 * The format in which uploaded JFR files, converted to pprof, are stored. A magic line is followed
 * by two fields for each profile: its kind and its pprof encoding. Each field is preceded by its
 * length as a little-endian 32-bit integer.
 */
import { InvalidArgumentError } from "@hearth/errors";
import type { ProfilePart } from "@hearth/formats";

const MAGIC = Buffer.from("\0hearth pprof bundle 1\n");
const LENGTH_BYTES = 4;

export function isBundle(bytes: Uint8Array): boolean {
  return MAGIC.equals(bytes.subarray(0, MAGIC.length));
}

export function encodeBundle(profiles: Iterable<ProfilePart>): Uint8Array {
  const fields = [...profiles].flatMap(({ kind, pprof }) => [Buffer.from(kind), pprof]);
  const framed = fields.flatMap((field) => {
    const length = Buffer.alloc(LENGTH_BYTES);
    length.writeUInt32LE(field.length);
    return [length, field];
  });
  return Buffer.concat([MAGIC, ...framed]);
}

export function* decodeBundle(bytes: Uint8Array): Generator<ProfilePart> {
  let rest = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).subarray(MAGIC.length);
  const nextField = (): Buffer => {
    const end = LENGTH_BYTES + (rest.length < LENGTH_BYTES ? 0 : rest.readUInt32LE());
    if (end > rest.length) throw new InvalidArgumentError("the file is truncated; upload it again");
    const field = rest.subarray(LENGTH_BYTES, end);
    rest = rest.subarray(end);
    return field;
  };
  while (rest.length > 0) yield { kind: nextField().toString(), pprof: nextField() };
}
