/** Converts protobuf types to JSON Schema, following the standard JSON mapping of protobuf. */
import { type DescEnum, type DescField, type DescMessage, ScalarType } from "@bufbuild/protobuf";
import { getComments } from "@bufbuild/protoplugin";

export type Schema = Readonly<Record<string, unknown>>;

/** The mapping writes 64-bit integers as strings, and also allows numbers. */
const int64 = (format: string): Schema => ({ type: ["string", "integer"], format });

const SCALARS: Readonly<Record<ScalarType, Schema>> = {
  [ScalarType.BOOL]: { type: "boolean" },
  [ScalarType.STRING]: { type: "string" },
  [ScalarType.BYTES]: { type: "string", contentEncoding: "base64" },
  [ScalarType.FLOAT]: { type: "number", format: "float" },
  [ScalarType.DOUBLE]: { type: "number", format: "double" },
  [ScalarType.INT32]: { type: "integer", format: "int32" },
  [ScalarType.SINT32]: { type: "integer", format: "int32" },
  [ScalarType.SFIXED32]: { type: "integer", format: "int32" },
  [ScalarType.UINT32]: { type: "integer", minimum: 0 },
  [ScalarType.FIXED32]: { type: "integer", minimum: 0 },
  [ScalarType.INT64]: int64("int64"),
  [ScalarType.SINT64]: int64("int64"),
  [ScalarType.SFIXED64]: int64("int64"),
  [ScalarType.UINT64]: int64("uint64"),
  [ScalarType.FIXED64]: int64("uint64"),
};

/** The types in `google.protobuf` have JSON forms of their own. */
const WELL_KNOWN: Readonly<Record<string, Schema>> = {
  "google.protobuf.Timestamp": { type: "string", format: "date-time" },
  "google.protobuf.Duration": { type: "string", pattern: String.raw`^-?\d+(\.\d+)?s$` },
};

/** Collects the schemas of the types that a description refers to. */
export class MessageSchemas {
  readonly #schemas = new Map<string, Schema>();

  /** The schemas of all types that were passed to `refer`, and of the types of their fields. */
  get all(): Record<string, Schema> {
    return Object.fromEntries([...this.#schemas].sort(([a], [b]) => (a < b ? -1 : 1)));
  }

  /** Returns a reference to the schema of a type. */
  refer(type: DescMessage | DescEnum): Schema {
    if (type.typeName.startsWith("google.protobuf.")) return wellKnown(type.typeName);
    if (!this.#schemas.has(type.typeName)) {
      // Reserve the name first, because a message may contain itself.
      this.#schemas.set(type.typeName, {});
      this.#schemas.set(type.typeName, type.kind === "enum" ? enumSchema(type) : this.#message(type));
    }
    return { $ref: `#/components/schemas/${type.typeName}` };
  }

  #message(message: DescMessage): Schema {
    const choices = message.oneofs.map(
      ({ fields }) =>
        `At most one of these is set: ${fields.map(({ jsonName }) => `\`${jsonName}\``).join(", ")}.`,
    );
    const properties = message.fields.map((field) => [
      field.jsonName,
      {
        ...this.#field(field),
        ...described(commentOf(field)),
        ...(field.deprecated && { deprecated: true }),
      },
    ]);
    return {
      type: "object",
      ...described(commentOf(message), ...choices),
      properties: Object.fromEntries(properties),
    };
  }

  #field(field: DescField): Schema {
    const type = field.message ?? field.enum;
    const value = type ? this.refer(type) : SCALARS[field.scalar!];
    if (field.fieldKind === "list") return { type: "array", items: value };
    return field.fieldKind === "map" ? { type: "object", additionalProperties: value } : value;
  }
}

/** Returns the comment of a declaration in a `.proto` file. */
export function commentOf(declaration: Parameters<typeof getComments>[0]): string {
  const { leading, trailing } = getComments(declaration);
  return markdownOf(leading ?? trailing ?? "");
}

/** Joins the wrapped lines of a comment. Lists and indented examples keep their line breaks. */
export function markdownOf(comment: string): string {
  return comment
    .replaceAll(/^ /gmu, "")
    .replaceAll(/(?<=\S)\n(?![\s-]|$)/gu, " ")
    .trim();
}

/** Returns a `description` with the paragraphs that are not empty, or nothing if all are. */
export function described(...paragraphs: readonly string[]): { description?: string } {
  const description = paragraphs.filter((text) => text !== "").join("\n\n");
  return description === "" ? {} : { description };
}

function enumSchema(type: DescEnum): Schema {
  const meanings = type.values
    .filter((value) => commentOf(value) !== "")
    .map((value) => `- \`${value.name}\`: ${commentOf(value)}`);
  return {
    type: "string",
    ...described(commentOf(type), meanings.join("\n")),
    enum: type.values.map(({ name }) => name),
  };
}

function wellKnown(typeName: string): Schema {
  const schema = WELL_KNOWN[typeName];
  if (schema) return schema;
  throw new Error(`the JSON form of ${typeName} is unknown; add it to WELL_KNOWN in ${import.meta.filename}`);
}
