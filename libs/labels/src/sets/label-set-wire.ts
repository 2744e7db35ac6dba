/*
 * Writes and reads label sets in protobuf's binary format. Generated code needs several objects for
 * each label of each series, which is hundreds of megabytes for 50,000 series.
 */
import { bytesTag, WireReader, WireWriter } from "@hearth/columns/protobuf";
import { StringInterner } from "@hearth/symbols";
import type { Label, Labels } from "../label-set.ts";

/** The field of the labels in a set or series, and the fields of a label, in all our messages. */
const LABELS = 1;
const NAME = 1;
const VALUE = 2;
/** The usual size of the tags and lengths of a label, and of those of a set. */
const LABEL_HEADER_BYTES = 6;
const SET_HEADER_BYTES = 4;

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Writes the repeated field `labels` of a set or a series. */
export function writeLabels(writer: WireWriter, labels: Labels): void {
  for (const { name, value } of labels) {
    const start = writer.begin(LABELS);
    writer.string(NAME, name);
    writer.string(VALUE, value);
    writer.end(start);
  }
}

/**
 * Encodes a message that has nothing but label sets in the repeated field `field`.
 *
 * @param checkSize - gets the size before memory is allocated, and can throw to enforce a limit.
 */
export function encodeLabelSets(
  sets: readonly Labels[],
  field: number,
  checkSize: (sizeBytes: number) => void,
): Uint8Array<ArrayBuffer> {
  let sizeBytes = 0;
  for (const set of sets)
    for (const { name, value } of set) sizeBytes += LABEL_HEADER_BYTES + name.length + value.length;
  checkSize(sizeBytes);
  const writer = new WireWriter(sizeBytes + sets.length * SET_HEADER_BYTES + 64, checkSize);
  for (const set of sets) {
    const start = writer.begin(field);
    writeLabels(writer, set);
    writer.end(start);
  }
  checkSize(writer.sizeBytes);
  return writer.finish();
}

/**
 * Yields the label sets in the repeated field `field`. Equal labels are the same object.
 *
 * @throws {InvalidArgumentError} if the message is not valid protobuf.
 */
export function* decodeLabelSets(message: Uint8Array, field: number): Generator<Label[]> {
  const reader = new WireReader(message, { subject: "list of series" });
  const encoded = new StringInterner();
  const known: Label[] = [];
  const readSet = (end: number): Label[] => {
    const labels: Label[] = [];
    while (reader.position < end) {
      const tag = reader.uint32();
      if (tag !== bytesTag(LABELS)) {
        reader.skip(tag, end);
        continue;
      }
      const labelEnd = reader.nestedEnd(end);
      labels.push(
        (known[encoded.intern(message, reader.position, labelEnd)] ??= readLabel(reader, labelEnd)),
      );
      reader.position = labelEnd;
    }
    reader.closeAt(end);
    return labels;
  };
  while (reader.position < message.length) {
    const tag = reader.uint32();
    if (tag === bytesTag(field)) yield readSet(reader.nestedEnd(message.length));
    else reader.skip(tag, message.length);
  }
}

/** Reads a label that ends at byte `end`. Throws `InvalidArgumentError` if it is malformed. */
export function readLabel(reader: WireReader, end: number): Label {
  const label = { name: "", value: "" };
  while (reader.position < end) {
    const tag = reader.uint32();
    if (tag === bytesTag(NAME) || tag === bytesTag(VALUE)) {
      const textEnd = reader.nestedEnd(end);
      label[tag === bytesTag(NAME) ? "name" : "value"] = decoder.decode(
        reader.bytes.subarray(reader.position, textEnd),
      );
      reader.position = textEnd;
    } else reader.skip(tag, end);
  }
  reader.closeAt(end);
  return label;
}
