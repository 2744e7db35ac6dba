/*
 * Decoders drop the fields that they don't know. That is right for pushes, but the result of a
 * query may then not be what its client asked for. This file finds such fields in the bytes that
 * the client sent.
 */
import type { DescEnum, DescField, DescMessage } from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { createContextKey, type HandlerContext } from "@connectrpc/connect";
import { InvalidArgumentError } from "@hearth/errors";

import { gzipCompression } from "./gzip.ts";

/** A request message as the client encoded it, after decompression. */
export interface SentMessage {
  readonly bytes: Uint8Array;
  readonly isJson: boolean;
}

/** The context key under which the server keeps the message of a POST request. */
export const sentMessageKey = createContextKey<SentMessage | undefined>(undefined, {
  description: "sent message",
});

/** The search stops after this many unknown fields, because their list must fit into a header. */
const MAX_LISTED = 10;
const MAX_NAME_LENGTH = 48;
/** Connect has already checked the size of a GET request's message against the service's limit. */
const MAX_GET_BYTES = 2 ** 30;

/**
 * Lists the fields and enum values of a call's request that its schema doesn't have, as paths such
 * as `left.frameFilter` or `format=9`. The binary format has no names, so there a field appears as
 * its number, such as `left.#12`. At most {@link MAX_LISTED} are listed. Throws an
 * `InvalidArgumentError` if a binary field has the wrong wire type.
 */
export async function unknownFieldsOf(context: HandlerContext): Promise<string[]> {
  const sent =
    context.requestMethod === "GET" ? await messageInUrl(context.url) : context.values.get(sentMessageKey);
  return sent ? unknownFields(context.method.input, sent) : [];
}

/** Like {@link unknownFieldsOf}. The message must have been decoded without errors. */
export function unknownFields(schema: DescMessage, { bytes, isJson }: SentMessage): string[] {
  const found = new Set<string>();
  if (isJson) searchJson(schema, JSON.parse(new TextDecoder().decode(bytes) || "{}"), "", found);
  else searchWellFormed(schema, bytes, found);
  return [...found];
}

/**
 * Like `searchBinary`, but reports malformed bytes as the client's error. They can get this far
 * because the decoder trusts the schema over a field's wire type.
 */
function searchWellFormed(schema: DescMessage, bytes: Uint8Array, found: Set<string>): void {
  try {
    searchBinary(schema, bytes, "", found);
  } catch (error) {
    throw new InvalidArgumentError(
      {
        reason: "invalid_request",
        problem: `parse binary: a field of ${schema.typeName} has the wrong wire type`,
      },
      { cause: error },
    );
  }
}

async function messageInUrl(url: string): Promise<SentMessage> {
  const parameters = new URL(url).searchParams;
  const sent = Buffer.from(
    parameters.get("message") ?? "",
    parameters.get("base64") === "1" ? "base64" : "utf8",
  );
  const isGzip = parameters.get("compression") === gzipCompression.name;
  return {
    bytes: isGzip ? await gzipCompression.decompress(sent, MAX_GET_BYTES) : sent,
    isJson: parameters.get("encoding") === "json",
  };
}

function searchJson(schema: DescMessage, json: unknown, path: string, found: Set<string>): void {
  for (const [key, value] of Object.entries(json ?? {})) {
    if (found.size >= MAX_LISTED) return;
    const field = schema.fields.find(({ name, jsonName }) => key === name || key === jsonName);
    if (!field) found.add(path + key.slice(0, MAX_NAME_LENGTH));
    else if (field.fieldKind !== "map") {
      for (const item of [value].flat()) {
        if (field.message) searchJson(field.message, item, `${path}${key}.`, found);
        else if (field.enum && item !== null)
          checkEnum(field.enum, item as string | number, path + key, found);
      }
    }
  }
}

function searchBinary(schema: DescMessage, bytes: Uint8Array, path: string, found: Set<string>): void {
  const reader = new BinaryReader(bytes);
  while (reader.pos < reader.len && found.size < MAX_LISTED) {
    const [number, type] = reader.tag();
    const field = schema.fields.find((each) => each.number === number);
    if (!field) found.add(`${path}#${number}`);
    if (field && isNested(field) && type === WireType.LengthDelimited)
      searchBinary(field.message, reader.bytes(), `${path}${field.name}.`, found);
    else if (field?.enum && type === WireType.Varint)
      checkEnum(field.enum, reader.int32(), path + field.name, found);
    else reader.skip(type, number);
  }
}

function isNested(field: DescField): field is DescField & { readonly message: DescMessage } {
  return field.message !== undefined && field.fieldKind !== "map";
}

function checkEnum({ values }: DescEnum, value: string | number, path: string, found: Set<string>): void {
  if (found.size < MAX_LISTED && !values.some(({ name, number }) => value === name || value === number))
    found.add(`${path}=${String(value).slice(0, MAX_NAME_LENGTH)}`);
}
